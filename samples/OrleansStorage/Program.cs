using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using OrleansStorage;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);

builder.Services.AddLatticeClient(options => options.Gateways.Add("127.0.0.1:30001"));
builder.UseOrleans(silo =>
    silo.ConfigureEndpoints(IPAddress.Loopback, siloPort: 11111, gatewayPort: 30000)
        .Configure<ClusterOptions>(options => options.ServiceId = "carts")
        .UseLatticeClustering()
        .AddLatticeGrainStorageAsDefault()
        .UseLatticeReminderService()
);

using IHost host = builder.Build();
await host.StartAsync();
IReadOnlyList<string> items = await host.Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>("alice").AddAsync("milk");
Console.WriteLine($"Alice's cart: {string.Join(", ", items)}");
await host.StopAsync();

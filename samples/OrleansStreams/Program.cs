using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Streams;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Critical);

builder.Services.AddLatticeClient(options => options.Gateways.Add("127.0.0.1:30001"));
builder.UseOrleans(silo =>
    silo.ConfigureEndpoints(IPAddress.Loopback, siloPort: 11111, gatewayPort: 30000)
        .Configure<ClusterOptions>(options => options.ServiceId = "orders")
        .UseLatticeClustering()
        .AddLatticeGrainStorage("PubSubStore")
        .AddLatticeStreams("events")
);

using IHost host = builder.Build();
await host.StartAsync();

// The silo delivers the events to the grain. If it is killed before, the next start delivers them.
IAsyncStream<string> order = host
    .Services.GetRequiredKeyedService<IStreamProvider>("events")
    .GetStream<string>(StreamId.Create("orders", "42"));
foreach (string status in new[] { "placed", "paid", "shipped" })
{
    await order.OnNextAsync(status);
}

Console.WriteLine("Published. Press Ctrl+C to end.");
await host.WaitForShutdownAsync();

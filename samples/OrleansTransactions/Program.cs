using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Transactions;
using OrleansTransactions;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Critical);

builder.Services.AddLatticeClient(options => options.Gateways.Add("127.0.0.1:30001"));
builder.UseOrleans(silo =>
    silo.ConfigureEndpoints(IPAddress.Loopback, siloPort: 11111, gatewayPort: 30000)
        .Configure<ClusterOptions>(options => options.ServiceId = "bank")
        .UseLatticeClustering()
        .UseTransactions()
        .AddLatticeTransactionalStateStorageAsDefault()
);

using IHost host = builder.Build();
await host.StartAsync();
IGrainFactory grains = host.Services.GetRequiredService<IGrainFactory>();
IAccountGrain alice = grains.GetGrain<IAccountGrain>("alice");
IAccountGrain bob = grains.GetGrain<IAccountGrain>("bob");
IBankGrain bank = grains.GetGrain<IBankGrain>(0);

await alice.AddAsync(100);
await bank.TransferAsync("alice", "bob", 70);
try
{
    await bank.TransferAsync("alice", "bob", 1_000_000);
}
catch (OrleansTransactionAbortedException)
{
    Console.WriteLine("Alice has less than 1,000,000, so nothing was transferred.");
}

Console.WriteLine($"Alice has {await alice.BalanceAsync()}, Bob has {await bob.BalanceAsync()}.");
await host.StopAsync();

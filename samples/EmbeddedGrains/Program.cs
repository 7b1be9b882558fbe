using EmbeddedGrains;
using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

string data = Directory.CreateTempSubdirectory("lattice-sample-").FullName;
try
{
    HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
    builder.Logging.SetMinimumLevel(LogLevel.Warning);

    // A cluster of one node.
    builder.UseOrleans(silo => silo.AddLattice(options => options.DataDirectory = data));
    builder.Services.AddLatticeClient();
    using IHost host = builder.Build();
    await host.StartAsync();

    // The client waits until the new cluster has elected its leaders.
    LatticeClient lattice = host.Services.GetRequiredService<LatticeClient>();
    await lattice.PutAsync("counter/visits", "0");

    ICounterGrain visits = host.Services.GetRequiredService<IGrainFactory>().GetGrain<ICounterGrain>("visits");
    for (int i = 0; i < 10; i++)
    {
        await visits.AddAsync(1);
    }

    LatticeRecord? record = await lattice.GetAsync("counter/visits");
    Console.WriteLine($"Counter 'visits' is {record?.Text} after ten additions.");
    await host.StopAsync();
    return record?.Text == "10" ? 0 : 1;
}
finally
{
    Directory.Delete(data, recursive: true);
}

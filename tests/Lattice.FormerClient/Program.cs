using System.Globalization;
using System.Net;
using System.Text;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

// Arguments: the name of a cluster, and its gateways. Counts with LatticeClient and with calls of a shard grain, and prints each
// acknowledged number. Ends only if a call of LatticeClient fails, or a write is lost or repeated.
(string cluster, string[] gateways) = (args[0], args[1..]);
TimeSpan pause = TimeSpan.FromMilliseconds(20);
await await Task.WhenAny(CountWithClientAsync(), CountWithGrainsAsync());

async Task CountWithClientAsync()
{
    var options = new LatticeClientOptions { ClusterName = cluster, RequestTimeout = TimeSpan.FromSeconds(60) };
    Array.ForEach(gateways, options.Gateways.Add);
    await using LatticeClient lattice = await LatticeClient.ConnectAsync(options);
    await lattice.PutAsync("former/client", Text(0));
    for (long number = 1; ; number++)
    {
        Expected previous = Expected.Value(Encoding.UTF8.GetBytes(Text(number - 1)));
        CompareAndSetResult result = await lattice.CompareAndSetAsync("former/client", previous, Text(number));
        if (!result.Succeeded || (await lattice.GetAsync("former/client"))?.Text != Text(number))
        {
            throw new InvalidOperationException($"Write {number} was lost or repeated.");
        }

        Console.WriteLine($"client {number}");
        await Task.Delay(pause);
    }
}

async Task CountWithGrainsAsync()
{
    HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
    builder.UseOrleansClient(client =>
        client
            .UseStaticClustering([.. gateways.Select(IPEndPoint.Parse)])
            .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (cluster, cluster))
            .Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = TimeSpan.FromSeconds(1))
            .Configure<ClientMessagingOptions>(o => o.ResponseTimeout = TimeSpan.FromSeconds(3))
    );
    using IHost host = builder.Build();
    await host.StartAsync();
    IGrainFactory grains = host.Services.GetRequiredService<IGrainFactory>();
    byte[] key = "former/grain"u8.ToArray();
    ClusterTopology topology = await grains.GetGrain<INodeGrain>(0).Topology();
    uint group = topology.Slots.Where(run => run.First <= SlotHash.SlotOf(key)).MaxBy(run => run.First).Group;
    for (long number = 1; ; number++)
    {
        try
        {
            var put = new Command([], [Operation.Put(key, Encoding.UTF8.GetBytes(Text(number)))]);
            ShardReply reply = await grains.GetGrain<IShardGrain>(group).Write(new ShardRequest { Payload = WriteBatch.Encode([put]) });
            if (reply.Status == ShardStatus.Ok && WriteBatch.DecodeResults(reply.Payload)[0].Status == CommandStatus.Done)
            {
                Console.WriteLine($"grain {number}");
            }
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            // Orleans does not repeat calls to a node that stops.
            Console.WriteLine($"failed: {e.GetType().Name}");
        }

        await Task.Delay(pause);
    }
}

static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

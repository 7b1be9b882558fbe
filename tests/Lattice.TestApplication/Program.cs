using System.Net;
using Lattice.Orleans;
using Lattice.TestApplication;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

// Settings come from the command line: --Lattice:Gateways:0=127.0.0.1:30001 --SiloPort=11111 --GatewayPort=30000
HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddSimpleConsole(options => options.TimestampFormat = "HH:mm:ss.fff ");
builder.Services.AddLatticeClient(options => builder.Configuration.GetSection("Lattice").Bind(options));

// --Local=true keeps the entries of an index, and the events of a write, in the group of their state.
bool isLocal = builder.Configuration.GetValue<bool>("Local");
var count = new GrainIndex<Claim, int>("count", claim => claim.Numbers.Count) { IsLocal = isLocal };
builder.UseOrleans(silo =>
{
    silo.ConfigureEndpoints(
            IPAddress.Loopback,
            builder.Configuration.GetValue<int>("SiloPort"),
            builder.Configuration.GetValue<int>("GatewayPort")
        )
        .UseLatticeClustering()
        .AddLatticeGrainStorageAsDefault(o =>
            o.Index<Claim>("code", c => c.Code, unique: true).AddIndex(count).Index<Address>("address", a => a.Text, unique: true)
        )
        .AddLatticeLogConsistencyProviderAsDefault()
        .UseLatticeReminderService()
        .UseLatticeGrainDirectoryAsDefault()
        .UseTransactions()
        .AddLatticeTransactionalStateStorageAsDefault()
        .AddLatticeGrainStorage("PubSubStore")
        .AddLatticeStreams(TestApplication.Streams, o => o.RelaysOutboxEvents = isLocal);
    silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (TestApplication.Cluster, TestApplication.Service));
    silo.Configure<ReminderOptions>(o => o.MinimumReminderPeriod = TimeSpan.FromSeconds(1));

    // A transaction whose silo was killed ends after two seconds instead of twenty.
    silo.Configure<TransactionalStateOptions>(o => o.LockTimeout = o.PrepareTimeout = TimeSpan.FromSeconds(2));

    // A killed silo is declared dead after two seconds instead of ten.
    silo.Configure<ClusterMembershipOptions>(o =>
    {
        o.ProbeTimeout = TimeSpan.FromSeconds(1);
        o.NumMissedProbesLimit = 2;
        o.TableRefreshTimeout = TimeSpan.FromSeconds(2);
    });
});

await builder.Build().RunAsync();

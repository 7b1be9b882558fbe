using System.Net;
using System.Reflection;
using Lattice.Orleans;
using Lattice.VersionedApplication;
using Orleans.Configuration;
using Orleans.Core.Internal;

// Settings come from the command line: --Gateway=127.0.0.1:30001 --SiloPort=11111 --urls=http://127.0.0.1:8080
WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.AspNetCore", LogLevel.Critical);
builder.Services.AddLatticeClient(options =>
{
    options.ClusterName = "";
    options.Gateways.Add(builder.Configuration["Gateway"]!);
});
builder.UseOrleans(silo =>
    (builder.Configuration.GetValue<bool>("Undeclared") ? silo : Release.DeclareChanges(silo))
        .Configure<ClusterOptions>(o => o.ClusterId = o.ServiceId = "club")
        .ConfigureEndpoints(IPAddress.Loopback, builder.Configuration.GetValue<int>("SiloPort"), gatewayPort: 0)
        .UseLatticeClustering()
        .UseLatticeGrainDirectoryAsDefault()
        .UseLatticeReminderService()
        .UseTransactions()
        .AddLatticeTransactionalStateStorageAsDefault()
        .AddLatticeGrainStorageAsDefault(o => o.AddIndex(Member.ByEmail).AddIndex(Release.Rank))
        .AddLatticeLogConsistencyProviderAsDefault(o => (o.SnapshotInterval, o.SnapshotVersion) = (2, "1"))
        .AddLatticeGrainStorage("PubSubStore")
        .AddLatticeStreams("events")
);

WebApplication app = builder.Build();
IGrainFactory grains = app.Services.GetRequiredService<IGrainFactory>();
LatticeGrainStates states = app.Services.GetRequiredService<LatticeGrainStates>();
app.MapGet("/orleans", () => typeof(Silo).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion);
app.MapGet("/change/{key}", (string key, int number, string email) => grains.GetGrain<IMemberGrain>(key).ChangeAsync(number, email));
app.MapGet("/deactivate/{key}", (string key) => grains.GetGrain<IMemberGrain>(key).Cast<IGrainManagementExtension>().DeactivateOnIdle());
app.MapGet("/contact/{key}", (string key) => grains.GetGrain<IContactGrain>(key).ExtendAsync());
app.MapGet("/contact/{key}/stored", async (string key) => $"{(await states.ReadAsync<Contact>(GrainId.Create("contact", key)))?.State}");
app.MapGet("/redeliver", () => app.Services.RedeliverLatticeDeadLettersAsync("events"));
app.MapGet("/clock/start", () => grains.GetGrain<IClockGrain>(0).StartAsync());
app.MapGet("/clock", () => grains.GetGrain<IClockGrain>(1).AddAsync(0));
app.MapGet("/emails", () => KeysAsync(states.By(Member.ByEmail).FindRangeAsync()));
app.MapGet("/ranks", () => KeysAsync(states.By(Release.Rank).FindRangeAsync()));
app.MapGet("/members", async () => await Task.WhenAll(await states.ListAsync<Member>().Select(DescribeAsync).ToListAsync()));
await app.RunAsync();

static ValueTask<List<string>> KeysAsync(IAsyncEnumerable<StoredState<Member>> found) =>
    found.Select(member => member.Grain.Key.ToString()).ToListAsync();

async Task<object> DescribeAsync(StoredState<Member> member)
{
    string key = member.Grain.Key.ToString();
    (int[] audited, int[] journal) = await grains.GetGrain<IAuditGrain>(key).ReadAsync();
    return new
    {
        key,
        member.State.Email,
        member.State.Changes,
        audited,
        journal,
    };
}

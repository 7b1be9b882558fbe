using System.Reflection;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Consistency;

/// <summary>Two silos with <see cref="MemberGrain"/>, on an <see cref="UnreliableClient"/>.</summary>
public class MemberApplication : IAsyncLifetime
{
    private readonly ILatticeClient _client = DispatchProxy.Create<ILatticeClient, UnreliableClient>();

    internal UnreliableClient Lattice => (UnreliableClient)_client;

    internal TestCluster Cluster { get; private set; } = null!;

    internal LatticeGrainStates States => Services.GetRequiredKeyedService<LatticeGrainStates>("members");

    /// <summary>The option of the silos that start from now on.</summary>
    internal bool RelaysEvents { get; set; }

    /// <summary>The option of the silos that start from now on.</summary>
    internal int MaxQueueLength { get; set; } = new LatticeStreamOptions().MaxQueueLength;

    private IServiceProvider Services => Cluster.GetSiloServiceProvider(Cluster.Silos[0].SiloAddress);

    public async Task InitializeAsync()
    {
        Cluster = await TestSilos.StartAsync(_client, "club", ConfigureOwn, silos: 2);
        await Eventually.HoldsAsync(
            () => States.GetIndexStatusAsync<Member>("email"),
            s => s.IsComplete,
            OrderApplication.Timeout,
            "the index"
        );
    }

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    /// <summary>The streams have another registration of a client than the storage, as when one comes from the configuration.</summary>
    internal static void Configure(ISiloBuilder silo, ILatticeClient ofStreams)
    {
        silo.Services.AddKeyedSingleton("streams", ofStreams);
        silo.AddLatticeGrainStorage("members", o => o.Index<Member>("email", m => m.Email, unique: true).DeleteStateOnClear = true);
        silo.AddLatticeStreams("events", o => o.ServiceKey = "streams", s => s.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly));
    }

    internal IMemberGrain NewMember() => Cluster.Client.GetGrain<IMemberGrain>(Guid.NewGuid().ToString("N"));

    internal async Task<Member> StoredAsync(IMemberGrain member) =>
        (await States.ReadAsync<Member>(member.GetGrainId()))?.State ?? new Member();

    /// <summary>Returns the stored events of a grain, in the order of its queue.</summary>
    internal List<int> EventsOf(IMemberGrain member)
    {
        Serializer serializer = Services.GetRequiredService<Serializer>();
        return Lattice
            .Events.Select(value => serializer.Deserialize<Streams.StreamEvents>(value[1..])!)
            .Where(events => events.StreamId.GetKeyAsString() == member.GetPrimaryKeyString())
            .SelectMany(events => events.Events.Cast<int>())
            .ToList();
    }

    /// <summary>Waits until no event is on its way to a queue.</summary>
    internal Task AllRelayedAsync() =>
        Eventually.HoldsAsync(SavedEventsAsync, count => count == 0, OrderApplication.Timeout, "the saved events reach their queues");

    internal async Task<int> SavedEventsAsync() =>
        await ((ILatticeClient)Lattice.Real).ScanPrefixAsync("club/streams/outbox/").CountAsync();

    /// <summary>Orleans does not promise that a migration succeeds, and then activates the grain on any silo. So it is repeated.</summary>
    internal async Task MigrateAsync(IMemberGrain member)
    {
        SiloAddress source = (await member.GetAddressAsync()).SiloAddress!;
        SiloAddress target = Cluster.Silos.Select(silo => silo.SiloAddress).Single(silo => !silo.Equals(source));
        await Eventually.HoldsAsync(TryAsync, at => target.Equals(at.SiloAddress), OrderApplication.Timeout, "the grain moves");

        async Task<GrainAddress> TryAsync()
        {
            // This waits until the activation has left. A call before that could start a new one, which competes with the migrating one.
            await Cluster.MigrateAsync(member, target);
            return await member.GetAddressAsync();
        }
    }

    private void ConfigureOwn(ISiloBuilder silo)
    {
        Configure(silo, ofStreams: _client);
        silo.Services.Configure<LatticeStreamOptions>("events", o =>
            (o.RelaysOutboxEvents, o.MaxQueueLength) = (RelaysEvents, MaxQueueLength)
        );
    }
}

/// <summary>The same with <see cref="LatticeStreamOptions.RelaysOutboxEvents"/>.</summary>
public sealed class RelayingMemberApplication : MemberApplication
{
    public RelayingMemberApplication() => RelaysEvents = true;
}

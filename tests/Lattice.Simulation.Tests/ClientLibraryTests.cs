using System.Text;
using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Node.Balancing;
using Lattice.Simulation.Breaks;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>The client library while slots move between two groups.</summary>
public sealed class ClientLibraryTests
{
    private readonly VirtualClock _clock = new();
    private readonly Interceptor _requests = new();
    private readonly SimulatedCluster _cluster;

    public ClientLibraryTests()
    {
        _cluster = QuietCluster.Start(1, _clock, profile => profile with { Shards = 2 }, rule: _requests);
        Until(() => _cluster.Catalog.IsBootstrapped);
        Merge(2, into: 1);
    }

    private sealed class Interceptor : DeliberateBreak
    {
        private static readonly byte[] WrongGroup = [1, .. new byte[8], 255, 255, 255, 255, WireFormat.WrongGroup, 0, 0, 0];

        public List<byte[]> Writes { get; } = [];

        public bool RejectsQueries { get; set; }

        public override ReadOnlyMemory<byte> RewriteWrite(ReadOnlyMemory<byte> batch)
        {
            Writes.Add(batch.ToArray());
            return batch;
        }

        public override Outcome RewriteAnswer(Replica replica, ReadOnlyMemory<byte> query, Outcome outcome) =>
            RejectsQueries ? outcome with { Result = WrongGroup } : outcome;
    }

    [Fact]
    public void A_late_attempt_of_a_write_has_no_effect_after_the_slots_have_returned()
    {
        LatticeClient client = SimulatedGatewayPool.CreateClient(_cluster, new SeededRandom(1));
        Run(() => client.PutAsync("key", "first"));
        Merge(1, into: 2);
        Run(() => client.PutAsync("key", "second"));
        Run(() => client.PutAsync("key", "third"));
        Merge(2, into: 1);

        _cluster.WriteUntilDone(_clock, 1, _requests.Writes.First(batch => batch.AsSpan().IndexOf("second"u8) >= 0));

        Assert.Equal("third", Run(() => client.GetAsync("key"))?.Text);
    }

    [Fact]
    public void A_scan_times_out_while_no_group_serves_its_slots()
    {
        LatticeClient client = SimulatedGatewayPool.CreateClient(_cluster, new SeededRandom(1), o =>
            o.RequestTimeout = TimeSpan.FromSeconds(1)
        );
        _requests.RejectsQueries = true;

        var failure = Assert.Throws<LatticeUnavailableException>(() => Run(() => client.ScanAsync().CountAsync().AsTask()));

        Assert.Contains("moving to another group", failure.Message, StringComparison.Ordinal);
    }

    private void Merge(uint group, uint into)
    {
        ulong id = _cluster.Catalog.LastMove + 1;
        byte[] next = ShardPlan.Merge(_cluster.Catalog, group, into, id).Encode();
        _cluster.WriteUntilDone(_clock, SystemCatalog.Group, SystemRecordBatch.Write(Encoding.UTF8.GetBytes(SystemCatalog.Key), next));
        Until(() => _cluster.Machines.All(m => m.Process!.Core.Catalog.LastMove == id));
    }

    private T Run<T>(Func<Task<T>> request)
    {
        Task<T>? task = null;
        _clock.After(0, () => task = request());
        Until(() => task is { IsCompleted: true });
        return task!.GetAwaiter().GetResult();
    }

    private void Until(Func<bool> holds) => Assert.True(_clock.RunUntil(_clock.Now + (30 * VirtualClock.Second), holds));
}

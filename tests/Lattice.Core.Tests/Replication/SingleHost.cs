using System.Security.Cryptography;
using System.Text;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Core.Tests.Replication;

/// <summary>The replicas of a cluster of one node, with their real threads and files. The scrub runs only on demand.</summary>
internal sealed class SingleHost : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private Lazy<IStateEngine>? _engine;
    private LatticeMeter? _meter;
    private ReplicaHost? _host;

    public TestFolder Folder { get; } = new();

    public IDisk Disk { get; init; } = new PhysicalDisk();

    public Func<IStateEngine, IStateEngine> WrapEngine { get; set; } = engine => engine;

    public StartProgress? Progress { get; set; }

    public ReplicaHost Host => _host!;

    public IStateEngine Engine => _engine!.Value;

    public static byte[] Key(int number) => Encoding.ASCII.GetBytes($"key/{number:D8}");

    public static Task UntilAsync(Func<bool> condition, string what) => Eventually.HoldsAsync(condition, Timeout, what);

    /// <summary>Starts the node, after it has stopped the one that runs.</summary>
    public async Task StartAsync(Func<NodeCoreOptions, NodeCoreOptions>? change = null)
    {
        await StopAsync();
        var node = new NodeCoreOptions
        {
            DataDirectory = Folder.Path,
            Node = 1,
            Peers = [1],
            Log = new() { SegmentBytes = 4 << 20 },
        };

        // A new node empties the folder of its state before it opens the engine.
        _engine = new(() => WrapEngine(RocksDbEngine.Open(node.StateDirectory, new RocksDbOptions())));
        _meter = new LatticeMeter();
        TimeProvider time = TimeProvider.System;
        _host = ReplicaHost.Open(
            new ReplicaHostOptions
            {
                Node = change?.Invoke(node) ?? node,
                ScrubBytesPerSecond = 0,
                CheckpointInterval = TimeSpan.FromMilliseconds(100),
            },
            new ReplicaHostDevices(Disk, _engine, time, Random.Shared, new NoPeers(), NullLogger.Instance, new LamportClock(time), _meter)
            {
                Progress = Progress,
            }
        );
        _host.Start();
        await UntilAsync(() => Host.StatusOf(1) is { Leader: 1, Serves: true } group && group.Applied.Term == group.Term, "the node leads");
    }

    public Task PutAsync(IEnumerable<int> records, int valueBytes) =>
        WriteAsync(records.Chunk(Math.Min(1000, 1 + (200_000 / valueBytes))), (batch, i) =>
            batch.Command().Put(Key(i), RandomNumberGenerator.GetBytes(valueBytes))
        );

    public Task DeleteAsync(IEnumerable<int> records) => WriteAsync(records.Chunk(1000), (batch, i) => batch.Command().Delete(Key(i)));

    public async Task<LatticeRecord?> GetAsync(int record) =>
        QueryBatch.DecodeGets(
            (await Host.QueryAsync(1, QueryBatch.EncodeGets([Key(record)]), linearizable: true).ConfigureAwait(false)).Result
        )[0];

    /// <param name="beforeEngine">Is disposed when the node has stopped, while its engine is still open.</param>
    public async Task StopAsync(IDisposable? beforeEngine = null)
    {
        await (_host?.DisposeAsync() ?? ValueTask.CompletedTask);
        beforeEngine?.Dispose();
        _engine?.Value.Dispose();
        _meter?.Dispose();
        (_host, _engine, _meter) = (null, null, null);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Folder.Dispose();
    }

    private async Task WriteAsync(IEnumerable<int[]> batches, Func<WriteBatchBuilder, int, WriteBatchBuilder> add)
    {
        foreach (int[] records in batches)
        {
            Outcome outcome = await Host.WriteAsync(1, records.Aggregate(new WriteBatchBuilder(), add).Build()).ConfigureAwait(false);
            Assert.Equal(OutcomeKind.Done, outcome.Kind);
        }
    }

    private sealed class NoPeers : IReplicaTransport
    {
        public void Send(uint group, Message message)
        {
            // The group has no other replicas.
        }

        public void Flush()
        {
            // No messages to send.
        }

        public void FlushAll()
        {
            // No messages to send.
        }
    }
}

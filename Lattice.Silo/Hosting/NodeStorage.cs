using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Storage;
using Lattice.Silo.Membership;

namespace Lattice.Silo.Hosting;

/// <summary>Open files of a node. It holds the lock of the data directory until it is disposed.</summary>
internal sealed class NodeStorage(
    DataDirectoryLock held,
    RocksDbEngine engine,
    Func<RocksDbEngine> openEngine,
    ReplicaHost host,
    int generation
) : IAsyncDisposable
{
    private RocksDbEngine _engine = engine;

    public ReplicaHost Host => host;

    /// <summary>Generation of the node's silo (<see cref="SiloGeneration"/>).</summary>
    public int Generation => generation;

    /// <summary>Closes log and state after a divergence. Waits for readers of the state, such as a backup.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        await host.CloseAsync().ConfigureAwait(false);
        _engine.Dispose();
        await _engine.Closed.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc cref="ReplicaHost.Reopen"/>
    public void Reopen() => host.Reopen(new Lazy<IStateEngine>(() => _engine = openEngine()));

    public async ValueTask DisposeAsync()
    {
        await host.DisposeAsync().ConfigureAwait(false);
        _engine.Dispose();
        held.Dispose();
    }
}

using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;

namespace Lattice.Node.Verifiers;

/// <summary>Reports that this node has rebuilt itself, until an operator acknowledges it. Thread-safe.</summary>
internal sealed class RebuildNotice : IRebuildParticipant
{
    private readonly Lock _gate = new();
    private readonly NodeInfo _node;
    private readonly ReplicaHost _host;
    private volatile RebuildRecord? _pending;

    public RebuildNotice(NodeInfo node, ReplicaHost host, LatticeMeter meter)
    {
        (_node, _host) = (node, host);
        Load();
        meter.CreateObservableGauge(
            "lattice_rebuild_unacknowledged",
            () => _pending is null ? 0 : 1,
            description: "1 if this node has rebuilt itself after a divergence, until 'lattice admin acknowledge-rebuild'."
        );
    }

    /// <summary>The rebuild that waits for an operator; null: none.</summary>
    public RebuildRecord? Pending => _pending;

    public Task AfterReopenAsync(CancellationToken stopping)
    {
        Load();
        return Task.CompletedTask;
    }

    private void Load()
    {
        lock (_gate)
        {
            _pending = RebuildRecord.Read(_host.Disk, _node.DataDirectory) is { IsAcknowledged: false } record ? record : null;
        }
    }

    /// <summary>Returns the id of the acknowledged incident; empty if there is none.</summary>
    public string Acknowledge(DateTimeOffset now)
    {
        lock (_gate)
        {
            if (_pending is not { } rebuild)
            {
                return "";
            }

            new RebuildRecord(rebuild.At ?? now, rebuild.Incident, IsAcknowledged: true).Write(_host.Disk, _node.DataDirectory);
            _pending = null;
            return rebuild.Incident;
        }
    }
}

using Lattice.Simulation.History;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Clients;

/// <summary>State shared by the clients of one run.</summary>
internal sealed class Workload
{
    private int _left;

    public required VirtualClock Clock { get; init; }

    public required Trace Trace { get; init; }

    public required Coverage Coverage { get; init; }

    public required ICluster Cluster { get; init; }

    public required KeySpace Keys { get; init; }

    public required ClientHistory History { get; init; }

    public required WorkloadOptions Options
    {
        get;
        init
        {
            field = value;
            _left = value.Operations;
        }
    }

    /// <summary>Whether the limits of the cluster let sessions expire within a run.</summary>
    public bool SessionsExpire { get; init; }

    public int OperationsLeft => _left;

    public void AddOperations(int count) => _left += count;

    /// <summary>Time until the end of the clients' common pause; 0 while they work.</summary>
    public long PauseLeft => Math.Max(0, Options.Pause - (Clock.Now % (Options.Pause + VirtualClock.Second)));

    /// <summary>Takes up to <paramref name="wanted"/> of the remaining operations; returns how many.</summary>
    public int TakeOperations(int wanted)
    {
        int taken = Math.Min(wanted, _left);
        _left -= taken;
        return taken;
    }
}

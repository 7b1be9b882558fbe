namespace Lattice.Node.Telemetry;

/// <summary>Number of operator operations that run on this node. All operations run on one node of the cluster.</summary>
internal sealed class RunningOperations
{
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void SetCount(int running) => Volatile.Write(ref _count, running);
}

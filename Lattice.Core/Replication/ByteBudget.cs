namespace Lattice.Core.Replication;

/// <summary>Memory that the queues of several groups share. Thread-safe.</summary>
internal sealed class ByteBudget(long maxBytes)
{
    private long _used;

    /// <summary>A queue grows only while it has less than is free. So one that is stuck leaves half of the budget to the others.</summary>
    /// <param name="bytes">Size of the new item.</param>
    /// <param name="held">What the queue has already.</param>
    public bool TryTake(int bytes, long held)
    {
        if (Interlocked.Add(ref _used, bytes) + held <= maxBytes)
        {
            return true;
        }

        Return(bytes);
        return false;
    }

    public void Return(int bytes) => Interlocked.Add(ref _used, -bytes);
}

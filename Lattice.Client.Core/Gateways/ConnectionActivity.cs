namespace Lattice.Client.Core.Gateways;

/// <summary>
/// Tracks when bytes last moved on the connections to a gateway. This distinguishes a slow link or a busy machine from a hung
/// node.
/// </summary>
internal sealed class ConnectionActivity
{
    private long _last = Environment.TickCount64;
    private int _working;

    /// <summary>
    /// Time of the last transfer in milliseconds of <see cref="Environment.TickCount64"/>; the present while local work is in
    /// progress.
    /// </summary>
    public long Last => Volatile.Read(ref _working) > 0 ? Environment.TickCount64 : Volatile.Read(ref _last);

    /// <summary>Records that bytes were received or sent.</summary>
    public void Note() => Volatile.Write(ref _last, Environment.TickCount64);

    /// <summary>Marks local work on a connection until the result is disposed. The node does not count as silent meanwhile.</summary>
    public IDisposable Work()
    {
        Interlocked.Increment(ref _working);
        return new Working(this);
    }

    private sealed class Working(ConnectionActivity activity) : IDisposable
    {
        private int _isOver;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isOver, 1) == 0)
            {
                activity.Note();
                Interlocked.Decrement(ref activity._working);
            }
        }
    }
}

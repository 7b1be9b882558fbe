namespace Lattice.Core.Replication;

/// <summary>
/// Limits the large snapshots that a node sends to one peer at a time. More would only make each take longer, and its group's log and
/// replaced rows stay on disk until it ends. Thread-safe.
/// </summary>
internal sealed class CopyLimit
{
    private const int MaxPerPeer = 2;

    private readonly List<(int To, uint Group)> _running = [];

    public bool TryBegin(int to, uint group)
    {
        lock (_running)
        {
            bool isFree = _running.Count(copy => copy.To == to) < MaxPerPeer;
            if (isFree)
            {
                _running.Add((to, group));
            }

            return isFree;
        }
    }

    /// <summary>Has no effect for a snapshot that was not counted.</summary>
    public void End(int to, uint group)
    {
        lock (_running)
        {
            _running.Remove((to, group));
        }
    }
}

namespace Lattice.Etcd.Sequencing;

/// <summary>
/// Deadlines of the leases by the sequencer's monotonic clock. They are not stored: a new sequencer gives each lease its whole time to
/// live. So no lease ends earlier than a former sequencer has promised, whatever the nodes' calendars say.
/// </summary>
internal sealed class LeaseTimers(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<long, TimeSpan> _deadlines = [];
    private readonly SortedSet<(TimeSpan Deadline, long Id)> _order = [];

    /// <summary>The lease that expired first; null if none has expired.</summary>
    public long? Expired => _order.Count > 0 && _order.Min.Deadline <= Now ? _order.Min.Id : null;

    /// <summary>All leases, the next to expire first.</summary>
    public IEnumerable<long> Ids => _order.Select(timer => timer.Id);

    private TimeSpan Now => time.GetElapsedTime(_start);

    public TimeSpan Remaining(long id) => _deadlines[id] - Now;

    public void Restart(Lease lease)
    {
        Remove(lease.ID);
        _order.Add((_deadlines[lease.ID] = Now + TimeSpan.FromSeconds(lease.TTL), lease.ID));
    }

    public void Remove(long id)
    {
        if (_deadlines.Remove(id, out TimeSpan deadline))
        {
            _order.Remove((deadline, id));
        }
    }
}

using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// The leases of a group by their end. A lease ends by the group's clock, even if its record still waits for its removal behind other
/// expired ones. Used by the group's loop.
/// </summary>
internal sealed class LeaseIndex
{
    private readonly Dictionary<ulong, (bool HasRecord, ulong EndMs, int Attachments)> _leases = [];
    private readonly SortedSet<(ulong EndMs, ulong Id)> _withAttachments = [];
    private ulong _clockMs;
    private volatile bool _hasEnded;

    /// <summary>Whether a lease with attachments has ended. Any thread.</summary>
    public bool HasEnded => _hasEnded;

    /// <summary>The ended leases with attachments, the latest end first.</summary>
    public IEnumerable<ulong> Ended => _withAttachments.GetViewBetween(default, (_clockMs, ulong.MaxValue)).Reverse().Select(l => l.Id);

    public bool IsEnded(ulong id) => _leases.GetValueOrDefault(id).EndMs <= _clockMs;

    public void Advance(ulong clockMs)
    {
        _clockMs = clockMs;
        _hasEnded = _withAttachments.Count > 0 && _withAttachments.Min.EndMs <= clockMs;
    }

    /// <summary>The record of a lease was written or removed.</summary>
    public void Written(ulong id, StateRecord record)
    {
        (_, ulong endMs, int attachments) = Take(id);
        endMs =
            !record.Exists ? Math.Min(endMs, _clockMs)
            : record.ExpiryMs == 0 ? ulong.MaxValue
            : record.ExpiryMs;
        Put(id, (record.Exists, endMs, attachments));
    }

    public void Attached(ulong id, int count)
    {
        (bool hasRecord, ulong endMs, int attachments) = Take(id);
        Put(id, (hasRecord, endMs, attachments + count));
    }

    private (bool HasRecord, ulong EndMs, int Attachments) Take(ulong id)
    {
        _leases.Remove(id, out (bool HasRecord, ulong EndMs, int Attachments) lease);
        _withAttachments.Remove((lease.EndMs, id));
        return lease;
    }

    private void Put(ulong id, (bool HasRecord, ulong EndMs, int Attachments) lease)
    {
        if (lease.HasRecord || lease.Attachments != 0)
        {
            _leases.Add(id, lease);
        }

        if (lease.Attachments > 0)
        {
            _withAttachments.Add((lease.EndMs, id));
        }

        Advance(_clockMs);
    }
}

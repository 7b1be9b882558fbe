using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Histories;

/// <summary>The history of a node's data, and what the node does when it meets another one. Thread-safe.</summary>
internal sealed class NodeHistory(
    HistoryFile stored,
    NodeIdentityFile identity,
    NodeDevices devices,
    string directory,
    Func<Replica[]> replicas
) : INodeHistory
{
    private readonly Lock _gate = new();
    private volatile HistoryFile _known = stored;
    private HistoryFile _saved = stored;
    private volatile History? _offered;
    private volatile bool _hasEntries;

    public History? Own => _known.Own;

    /// <summary>0 without a history.</summary>
    public ulong Id => Own?.Id ?? 0;

    public bool HasEnded => _known.Successor is not null;

    public bool IsChanging => HasEnded || _offered is not null;

    // The leader of a bootstrap has entries without having received any.
    private bool IsEmpty => !_hasEntries && Array.TrueForAll(replicas(), replica => replica.Status.LastIndex == 0);

    public HistoryReport Report()
    {
        lock (_gate)
        {
            HistoryFile told = _known with { Successor = _known.Successor ?? _offered };
            return HistoryReport.Of(identity.Identity, told, Array.ConvertAll(replicas(), replica => replica.Status));
        }
    }

    /// <summary>Called when the replicas are open.</summary>
    /// <param name="hasEntries">Whether the log of any group has an entry, or begins after a snapshot.</param>
    public void Open(bool hasEntries)
    {
        lock (_gate)
        {
            _hasEntries = hasEntries;
            if (!_hasEntries && _known.Replaced.Length > 0)
            {
                // The node was emptied, and no operator has chosen other data in place of its histories.
                _known = _known with { Replaced = [] };
            }

            devices.Transport.UseHistory(Id);
        }
    }

    /// <summary>Called before a replica gets a message. From its first entry on, the node's data belongs to one history.</summary>
    public void NoteDelivery(Message message)
    {
        if (!_hasEntries && message.Kind is MessageKind.Append or MessageKind.Snapshot or MessageKind.SnapshotChunk)
        {
            _hasEntries = true;
        }
    }

    /// <summary>Takes the history from the system group's record: the first one of a cluster, or that of a backup.</summary>
    public void UseRecorded(History recorded)
    {
        lock (_gate)
        {
            if (Own is null && !HasEnded)
            {
                _known = _known with { Own = recorded };
                devices.Transport.UseHistory(recorded.Id);
            }
        }
    }

    public void Meet(History other, bool isServed = false)
    {
        lock (_gate)
        {
            if (HasEnded || History.Match(Id, other.Id) || (_offered ?? Own)?.Ends(other.Id) == true)
            {
                return;
            }

            bool endsOwn = Report().IsEndedBy(other, identity.Identity.ClusterId);
            if (HasTakenPartIn(other) || (IsEmpty && (isServed || endsOwn)))
            {
                _offered = other;
            }
            else if (endsOwn)
            {
                _known = _known with { Successor = other };
            }
            else
            {
                return;
            }
        }

        devices.Scheduler.QuiescenceEnded();
    }

    /// <summary>Writes the changes to the disk, and enters an offered history. Called by the thread of the ticks.</summary>
    /// <returns>False if the volume is full. The next tick tries again.</returns>
    public bool TrySettle()
    {
        lock (_gate)
        {
            // An empty node may have received entries since the offer.
            bool enters = _offered is not null && !HasEnded && (IsEmpty || HasTakenPartIn(_offered));
            HistoryFile next = enters ? _known with { Own = _offered, Replaced = [] } : _known;
            try
            {
                if (!ReferenceEquals(next, _saved))
                {
                    next.Save(devices.Disk, directory);
                    _known = _saved = next;
                    devices.Transport.UseHistory(Id);
                }

                _offered = null;
                identity.UseHistory(Id);
                return true;
            }
            catch (DiskFullException)
            {
                return false;
            }
        }
    }

    private bool HasTakenPartIn(History other)
    {
        var self = new Member(identity.Identity.Node, identity.Identity.Incarnation);
        return other.Since(Id)?.All(branch => branch.Participants.Contains(self)) == true;
    }
}

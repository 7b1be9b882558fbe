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
    MajorityGuard guard,
    Func<Replica[]> replicas
) : INodeHistory
{
    private readonly Lock _gate = new();
    private volatile HistoryFile _known = stored;
    private HistoryFile _saved = stored;
    private volatile History? _offered;
    private volatile bool _hasEntries;

    // A later history that has not ended this node's own, as long as no continuation is recorded.
    private volatile Challenge? _challenge;

    public History? Own => _known.Own;

    /// <summary>0 without a history.</summary>
    public ulong Id => Own?.Id ?? 0;

    public bool HasEnded => _known.Successor is not null;

    public bool IsChanging => HasEnded || _offered is not null;

    /// <summary>The later history beside which the majority is to record a continuation; null if there is none.</summary>
    public History? Rival => _challenge is { Verdict: Verdict.GoesOn } challenge && !IsChanging ? challenge.Later : null;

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

    /// <summary>Takes the history from the system group's record: the first one, that of a backup, or a continuation.</summary>
    public void UseRecorded(History recorded)
    {
        lock (_gate)
        {
            if (Own is null && !HasEnded)
            {
                _known = _known with { Own = recorded };
                devices.Transport.UseHistory(recorded.Id);
            }
            else if (!IsChanging && IsContinuation(recorded))
            {
                _offered = recorded;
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
                Face(other);
            }
            else
            {
                return;
            }
        }

        devices.Scheduler.QuiescenceEnded();
    }

    /// <summary>Ends the node's history in favour of an unrelated one, unless the node has entered another since.</summary>
    public void GiveWay(ulong own, History other)
    {
        lock (_gate)
        {
            if (Id == own && !IsChanging)
            {
                _known = _known with { Successor = other };
            }
        }

        devices.Scheduler.QuiescenceEnded();
    }

    /// <summary>Ends the node's history if the majority that has kept it from ending is gone. Called by the thread of the ticks.</summary>
    public void Tick(bool awaitsArchive)
    {
        lock (_gate)
        {
            guard.Tick(awaitsArchive);
            if (_challenge is { } challenge && !IsChanging)
            {
                Face(challenge.Later);
            }
        }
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
                _challenge = enters ? null : _challenge;
                identity.UseHistory(Id);
                return true;
            }
            catch (DiskFullException)
            {
                return false;
            }
        }
    }

    /// <summary>Decides about a history that descends from the node's own, or replaces it.</summary>
    private void Face(History later)
    {
        if (_offered is not null && IsContinuation(_offered) && !later.Ends(_offered.Id) && !later.HasTakenOverFrom(_offered))
        {
            // The majority has decided. The next meeting finds the two histories unrelated.
            return;
        }

        long metAt = _challenge?.MetAt ?? devices.Time.GetTimestamp();
        Verdict verdict = guard.Judge(Report(), later, metAt);
        if (verdict == Verdict.Ends)
        {
            _known = _known with { Successor = later };
        }
        else
        {
            _challenge = new Challenge(later, verdict, metAt);
        }
    }

    private bool IsContinuation(History other) => other.Since(Id)?.All(branch => branch.IsContinuation) == true;

    private bool HasTakenPartIn(History other)
    {
        var self = new Member(identity.Identity.Node, identity.Identity.Incarnation);
        return other.Since(Id)?.All(branch => branch.IsContinuation || branch.Participants.Contains(self)) == true;
    }

    private sealed record Challenge(History Later, Verdict Verdict, long MetAt);
}

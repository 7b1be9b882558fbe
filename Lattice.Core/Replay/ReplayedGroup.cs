using Lattice.Core.Consensus;
using Lattice.Core.State;

namespace Lattice.Core.Replay;

/// <summary>The state of one group during a replay, and the entries that wait for their turn.</summary>
internal sealed class ReplayedGroup(uint id)
{
    private readonly Queue<(ArchivedEntry Entry, long Segment)> _waiting = new();
    private ExecutedEntries? _executed;

    public uint Id => id;

    /// <summary>Null until the catalog has the group.</summary>
    public StateMachine? State { get; set; }

    public ArchivedEntry? Next => _waiting.TryPeek(out var next) ? next.Entry : null;

    public IEnumerable<ArchivedEntry> Waiting => _waiting.Select(waiting => waiting.Entry);

    /// <summary>Number of the segment that has the <see cref="Next"/> entry.</summary>
    public long NextSegment => _waiting.Peek().Segment;

    /// <summary>Whether the state has the digest that the cluster recorded for it.</summary>
    public bool IsProven { get; private set; } = true;

    public void Add(ArchivedEntry entry, long segment)
    {
        if (State is null || entry.Position.Index > State.Applied.Index)
        {
            _waiting.Enqueue((entry, segment));
        }
        else if (entry.Position.Index == State.Applied.Index)
        {
            Compare(entry, State.Digest);
            IsProven |= entry.Digest is not null;
        }
    }

    /// <summary>Executes the next entry, once. Its effects are invisible until <see cref="Commit"/>.</summary>
    /// <exception cref="ReplayException">The entry does not follow, or leads to another digest than it did in the cluster.</exception>
    public ExecutedEntries Execute()
    {
        if (_executed is null)
        {
            ArchivedEntry next = _waiting.Peek().Entry;
            if (next.Position.Index != State!.Applied.Index + 1)
            {
                throw new ReplayException($"Entry {State.Applied.Index + 1} of group {id} is missing.");
            }

            _executed = State.Execute([new Entry(next.Position.Index, next.Position.Term, next.Kind, next.Data)]);
            Compare(next, _executed.Entries[0].Digest);
        }

        return _executed;
    }

    public void Commit()
    {
        State!.Commit(Execute());
        _executed = null;
        IsProven = _waiting.Dequeue().Entry.Digest is not null;
    }

    private void Compare(ArchivedEntry entry, UInt128 digest)
    {
        if (entry.Digest is { } recorded && recorded != digest)
        {
            throw new ReplayException(
                $"After entry {entry.Position.Index}, group {id} has the digest {digest:x32}, but it had {recorded:x32} in the cluster."
            );
        }
    }
}

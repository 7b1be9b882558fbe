using Lattice.Client.Core.Watches;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.InMemory;

/// <summary>The recent changes of a <see cref="MemoryStore"/>. A token has the number of the next change. Not thread-safe.</summary>
internal sealed class MemoryHistory
{
    private const int Kept = 100_000;
    private const long KeptBytes = 16 << 20;

    private static readonly SlotSet AllSlots = SlotSet.Range(0, SlotHash.Slots);

    private readonly ulong _id = (ulong)Random.Shared.NextInt64();
    private readonly List<Change> _changes = [];
    private TaskCompletionSource? _written;
    private ulong _first;
    private long _bytes;

    private ulong End => _first + (ulong)_changes.Count;

    public WatchToken TokenOf(KeyRange range) => new(_id, [new WatchCursor(1, WatchHub.TopicOf(range), AllSlots, new ChangePosition(End))]);

    public void Add(Change change)
    {
        _changes.Add(change);
        _bytes += BytesOf(change);
        if (_changes.Count >= 2 * Kept || _bytes >= 2 * KeptBytes)
        {
            Trim(_changes.Count / 2);
        }

        WakeReaders();
    }

    public void WakeReaders()
    {
        _written?.SetResult();
        _written = null;
    }

    public void Trim(int kept)
    {
        _first = End - (ulong)kept;
        _changes.RemoveRange(0, _changes.Count - kept);
        _bytes = _changes.Sum(BytesOf);
    }

    /// <summary>Returns the changes after a token, the token after them, and a task that the next write completes.</summary>
    public (List<Change> Changes, WatchToken Next, Task Written) Read(KeyRange range, WatchToken after)
    {
        if (after.Cluster != _id || after.Cursors is not [{ } cursor] || cursor.Position.Revision < _first)
        {
            throw new LatticeWatchExpiredException();
        }

        var found = new List<Change>();
        for (ulong number = cursor.Position.Revision; number < End; number++)
        {
            Change change = _changes[(int)(number - _first)];
            if (range.Contains(change.Key.Span))
            {
                found.Add(change with { Token = At(number + 1) });
            }
        }

        _written ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return (found, At(End), _written.Task);

        WatchToken At(ulong number) => new(_id, [cursor with { Position = new ChangePosition(number) }]);
    }

    private static long BytesOf(Change change) => change.Record?.Value.Length ?? 0;
}

using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Histories;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Replay;

/// <summary>
/// The state of a standby: all groups of its primary, replayed without an end. After a crash, the engine has the entries up to some point
/// of that replay, and the replay skips them.
/// </summary>
public sealed class FollowedState : IDisposable
{
    private readonly ScratchState _scratch;
    private readonly ClusterReplay _replay;
    private readonly PublishedRecord _tokens = new(SystemValue.TokensKey);
    private readonly PublishedRecord _protections = new(SystemValue.ProtectionsKey);

    private FollowedState(ScratchState scratch, ClusterReplay replay)
    {
        (_scratch, _replay) = (scratch, replay);
        _replay.Committing = NoteWrites;
        Publish();
    }

    /// <summary>Gets the key and the value of each written record, before the engine has it.</summary>
    public Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>>? Writing { get; set; }

    /// <summary>The access tokens of the primary. Any thread.</summary>
    public SystemValue Tokens => _tokens.Current;

    /// <summary>The protections that the primary requires. Any thread.</summary>
    public SystemValue Protections => _protections.Current;

    /// <summary>The feature level of the primary.</summary>
    public int Level { get; private set; }

    /// <summary>Null below the feature level of histories.</summary>
    public History? RecordedHistory { get; private set; }

    /// <inheritdoc cref="ClusterReplay.WaitingMs"/>
    public ulong? WaitingMs => _replay.WaitingMs;

    /// <inheritdoc cref="ClusterReplay.WaitingSegment"/>
    public long? WaitingSegment => _replay.WaitingSegment;

    /// <summary>Whether the last entry of each group had a digest, and the state has it too.</summary>
    public bool IsProven => _replay.Groups.All(group => group.IsProven);

    /// <summary>Whether the groups have each slot exactly once, as the catalog says.</summary>
    public bool IsWhole => new SlotCoverage(States.ToDictionary(state => state.Group, LayoutOf)).IsWhole;

    public GroupEnd[] Ends => [.. States.Select(state => new GroupEnd(state.Group, state.Applied, state.Revision, state.Digest))];

    /// <summary>The system group comes first.</summary>
    internal IEnumerable<StateMachine> States => _replay.Groups.Select(group => group.State!);

    /// <summary>Installs a snapshot in an empty engine, which the result owns.</summary>
    /// <exception cref="SnapshotCorruptException">The rows of a group do not have its digest.</exception>
    public static FollowedState Load(IStateEngine engine, NodeCoreOptions node, SnapshotFileReader snapshot) =>
        Create(engine, node, scratch => new ClusterReplay(scratch, snapshot));

    /// <summary>Opens the state in an engine, which the result owns.</summary>
    public static FollowedState Open(IStateEngine engine, NodeCoreOptions node) =>
        Create(engine, node, scratch => new ClusterReplay(scratch));

    /// <summary>Adds the entries of a segment, and commits those up to a time that need not wait.</summary>
    /// <param name="completeMs">The time up to which the segment and those before it have all entries.</param>
    /// <exception cref="ReplayException">An entry is missing, or a digest differs.</exception>
    public void Replay(IEnumerable<ArchivedEntry> entries, long segment, ulong completeMs, ulong untilMs)
    {
        _replay.Add(entries, segment);
        ulong knownMs = Math.Min(completeMs, untilMs);
        do
        {
            _replay.Advance(untilMs, knownMs);
        } while (_replay.FindInvented(untilMs, ClusterReplay.OverdueAt(completeMs)) is not null);

        _scratch.FlushIfFull();
        Publish();
    }

    /// <summary>
    /// Commits all writes that a paused primary has acknowledged. No further entry will come, so none of them may wait.
    /// </summary>
    /// <returns>Whether every group has reached its pause, and so has all these writes.</returns>
    public bool TryReachPause(ulong history)
    {
        while (!HasReachedPause())
        {
            _replay.Advance(ulong.MaxValue);
            if (!HasReachedPause() && _replay.FindInvented(ulong.MaxValue, overdueMs: ulong.MaxValue) is null)
            {
                return false;
            }
        }

        return true;

        bool HasReachedPause() => States.All(state => state.SystemRecords.PausedHistory == history);
    }

    /// <summary>Reads all keys of the data groups, and returns those of the records that pass both tests.</summary>
    public List<byte[]> FindKeys(Func<ReadOnlySpan<byte>, bool> mayMatch, RecordFilter matches, CancellationToken cancellation)
    {
        var keys = new List<byte[]>();
        foreach (StateMachine state in States.Skip(1))
        {
            using GroupSnapshot view = state.OpenSnapshot();
            using IStateCursor cursor = view.RecordsFrom([]);
            while (cursor.Next())
            {
                cancellation.ThrowIfCancellationRequested();
                ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
                if (mayMatch(key) && matches(key, state.Get(key)))
                {
                    keys.Add(key.ToArray());
                }
            }
        }

        return keys;
    }

    /// <summary>Makes the committed entries durable.</summary>
    public void Flush() => _scratch.Engine.Flush();

    /// <summary>Removes the bytes of deleted records from the files, up to the last <see cref="Flush"/>. Blocks. Any thread.</summary>
    public void Purge(CancellationToken cancellation) => _scratch.Rewrite(cancellation);

    public void Dispose() => _scratch.Dispose();

    private static FollowedState Create(IStateEngine engine, NodeCoreOptions node, Func<ScratchState, ClusterReplay> open)
    {
        var scratch = new ScratchState(engine) { Cache = new RecordCache(node.CacheSize, node.CacheBytes) };
        try
        {
            return new FollowedState(scratch, open(scratch));
        }
        catch
        {
            scratch.Dispose();
            throw;
        }
    }

    private static byte[] LayoutOf(StateMachine state) =>
        state.Records.Read(state.Group == SystemCatalog.Group ? Encoding.UTF8.GetBytes(SystemCatalog.Key) : []).Value.ToArray();

    private void NoteWrites(IReadOnlyList<Effect> effects)
    {
        for (int i = 0; i < effects.Count; i++)
        {
            Effect effect = effects[i];
            if (effect.After.Exists)
            {
                Writing?.Invoke(effect.Key.Span, effect.After.ValueSpan);
            }
        }
    }

    /// <summary>Reads what a status needs, so that only a step of the replay can meet a damaged row.</summary>
    private void Publish()
    {
        Level = SystemRecord.Read(States.First(), ClusterLevel.Key, static value => ClusterLevel.Decode(value))?.Level ?? 0;
        RecordedHistory = SystemRecord.Read(States.First(), History.Key, static value => History.Decode(value));
        _tokens.Renew(States.First());
        _protections.Renew(States.First());
    }
}

using System.Collections.Immutable;
using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.State;

/// <summary>Backups and moments of the archive while slots move from group 1 to group 2.</summary>
public sealed class SlotCoverageTests : IDisposable
{
    private static readonly SlotSet Moving = SlotSet.Range(0, 100);
    private static readonly SlotSet All = SlotSet.Range(0, SlotHash.Slots);

    private readonly StateFixture _system = new(group: 0);
    private readonly StateFixture _source = new(group: 1) { Level = FeatureLevels.Oldest };
    private readonly StateFixture _target = new(group: 2, ownsSlot: static _ => false) { Level = FeatureLevels.Oldest };
    private readonly SystemCatalog _moving;

    public SlotCoverageTests()
    {
        Configuration members = new()
        {
            ClusterId = 5,
            Voters = [1],
            Incarnations = ImmutableSortedDictionary<int, ulong>.Empty.Add(1, 7),
        };
        _moving = SystemCatalog
            .CreateNew("test", members, shards: 1, new StateLimits())
            .AddGroup(members)
            .AddMove(new SlotMoveOrder(9, 1, 2, [new SlotSpan(0, 100)]));
        Use(_moving);
    }

    public void Dispose()
    {
        _system.Dispose();
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public void Until_the_source_gives_the_slots_up_it_has_their_records()
    {
        Use(_target, new SlotTable { Move = new SlotMove(SlotMoveRole.Target, 1, Moving) });

        Assert.True(IsWhole());
    }

    [Fact]
    public void The_source_has_the_records_until_it_knows_that_the_target_owns_them()
    {
        Use(_source, new SlotTable { Owned = All.Except(Moving), Move = new SlotMove(SlotMoveRole.Source, 2, Moving) });

        Assert.True(IsWhole());
    }

    [Fact]
    public void Records_are_missing_if_the_replica_of_the_target_is_behind()
    {
        Use(_source, new SlotTable { Owned = All.Except(Moving), HasLeftovers = true });

        Assert.False(IsWhole());
    }

    [Fact]
    public void Records_are_there_twice_if_the_replica_of_the_source_is_behind()
    {
        Use(_target, new SlotTable { Owned = Moving });

        Assert.False(IsWhole());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_move_that_stalls_after_the_switch_can_be_restored_with_the_records_of_the_target(bool isReassigned)
    {
        string moved = Enumerable
            .Range(0, 10_000)
            .Select(n => $"key{n}")
            .First(key => Moving.Contains(SlotHash.SlotOf(StateFixture.B(key))));
        _source.Put(moved, "before the move");
        Use(_source, new SlotTable { Owned = All.Except(Moving), Move = new SlotMove(SlotMoveRole.Source, 2, Moving) });
        Use(_target, new SlotTable { Owned = Moving });
        _target.Put(moved, "after the move");
        Use(isReassigned ? _moving.Reassign(nowMs: 0) : _moving);

        Assert.True(IsWhole());
        Assert.Equal(["after the move"], ValuesInBackup());
    }

    [Theory]
    [InlineData(true, "new")]
    [InlineData(false, "old")]
    public void A_backup_shows_the_intent_of_a_transaction_only_if_that_is_committed(bool isCommitted, string value)
    {
        UInt128 id = TransactionIds.Create(7, 7, slot: 200);
        byte[] key = StateFixture.B("key");
        var prepare = new Command([], [Operation.Put(key, StateFixture.B("new"))]) { Step = new(TransactionPhase.Prepare, id, []) };
        Operation record = isCommitted
            ? Operation.Put(SystemKeys.Transaction(id), TransactionStep.Of(TransactionPhase.Commit, id, [key], 9).Encode())
            : Operation.Put(SystemKeys.Transaction(id), default, TimeSpan.FromSeconds(5));
        _source.Put("key", "old");
        _source.WriteRaw(WriteBatch.Encode([prepare, new Command([], [record]) { Step = TransactionStep.Execute }]));

        Assert.Equal([value], ValuesInBackup());
    }

    [Fact]
    public void After_the_move_the_catalog_has_to_lead_to_the_target()
    {
        Use(_source, new SlotTable { Owned = All.Except(Moving), HasLeftovers = true });
        Use(_target, new SlotTable { Owned = Moving });
        Assert.True(IsWhole());

        Use(_moving.CompleteMove());
        Assert.False(IsWhole());

        Use(_moving.Reassign(nowMs: 0).CompleteMove());
        Assert.True(IsWhole());
    }

    [Fact]
    public void Slots_that_were_given_up_need_their_move_in_the_catalog()
    {
        Use(_source, new SlotTable { Owned = All.Except(Moving), Move = new SlotMove(SlotMoveRole.Source, 2, Moving) });
        Use(_moving with { Moves = [] });

        Assert.False(IsWhole());
    }

    [Fact]
    public void The_catalog_must_not_lead_to_a_target_that_lacks_the_slots()
    {
        Use(_moving.Reassign(nowMs: 0));

        Assert.False(IsWhole());
    }

    [Fact]
    public void A_node_with_some_of_the_groups_is_consistent_but_not_whole()
    {
        SlotCoverage coverage = CoverageOf(_system, _target);

        Assert.Equal((true, false), (coverage.IsConsistent, coverage.IsWhole));
        Assert.Equal([1U], coverage.Missing);
    }

    [Fact]
    public void A_replay_keeps_a_source_whose_clock_is_behind_from_overtaking_the_order_of_its_move()
    {
        Use(_moving with { Moves = [] });
        ulong now = _source.Time;

        // A snapshot needs an entry in each group.
        _source.MoveClock(now);
        _target.MoveClock(now);
        var givenUp = new SlotTable { Owned = All.Except(Moving), Move = new SlotMove(SlotMoveRole.Source, 2, Moving) };
        var order = new Command([], [Operation.Put(StateFixture.B(SystemCatalog.Key), _moving.Encode())]);
        ArchivedEntry[] entries =
        [
            Archived(_system, WriteBatch.Encode([order]), now + 4000),
            Archived(_source, BatchOf(givenUp), now + 1000),
        ];
        using var folder = new TestFolder();
        using SnapshotFileReader snapshot = WriteSnapshot(folder);
        using var scratch = new ScratchState(new MemoryEngine());
        var replay = new ClusterReplay(scratch, snapshot);
        replay.Add(entries, segment: 0);

        replay.Advance(untilMs: now + 2000);
        Assert.Equal(0, replay.Entries);

        replay.Advance(untilMs: now + 4000);
        Assert.Equal(2, replay.Entries);
    }

    private static ArchivedEntry Archived(StateFixture group, byte[] batch, ulong timeMs)
    {
        group.Time = timeMs;
        Entry entry = group.NextEntry(batch);
        return new ArchivedEntry(group.Group, new LogPosition(entry.Index, entry.Term), entry.Kind, entry.Data, timeMs, Digest: null);
    }

    private static byte[] BatchOf(SlotTable table) => WriteBatch.EncodeInternal(new Command([], [Operation.Put(default, table.Encode())]));

    private void Use(SystemCatalog catalog) => _system.Put(SystemCatalog.Key, Encoding.UTF8.GetString(catalog.Encode()));

    private static void Use(StateFixture group, SlotTable table) => group.WriteRaw(BatchOf(table));

    private bool IsWhole() => CoverageOf(_system, _source, _target).IsWhole;

    private List<string> ValuesInBackup()
    {
        using var folder = new TestFolder();
        using SnapshotFileReader file = WriteSnapshot(folder);
        return [.. SlotCoverage.ReadRecords(file, default).Select(found => StateFixture.S(found.Record.Value))];
    }

    private SnapshotFileReader WriteSnapshot(TestFolder folder)
    {
        var disk = new FolderDisk();
        List<GroupSnapshot> views = [.. new[] { _system, _source, _target }.Select(group => group.Machine.OpenSnapshot())];
        string path = SnapshotFile.Write(disk, folder.Path, new SnapshotFileInfo(1, 0, 1, 5, "test"), views);
        views.ForEach(view => view.Dispose());
        return SnapshotFile.Open(disk, path);
    }

    private static SlotCoverage CoverageOf(params StateFixture[] groups)
    {
        List<GroupSnapshot> views = [.. groups.Select(group => group.Machine.OpenSnapshot())];
        SlotCoverage coverage = SlotCoverage.Of(views);
        views.ForEach(view => view.Dispose());
        return coverage;
    }
}

using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

/// <summary>Groups whose slots move.</summary>
public sealed class SlotTableTests : IDisposable
{
    private static readonly int Moved = SlotHash.SlotOf("moved"u8);
    private static readonly SlotSet Kept = SlotSet.Of(slot => slot != Moved);

    private readonly StateFixture _f = new() { Level = FeatureLevels.Oldest };

    public void Dispose() => _f.Dispose();

    [Fact]
    public void A_group_rejects_requests_for_slots_that_it_has_given_up()
    {
        _f.Put("kept", "1");
        _f.Put("moved", "2");

        Use(
            new SlotTable
            {
                Version = 1,
                Owned = Kept,
                HasLeftovers = true,
            }
        );

        Assert.Equal("1", _f.Value("kept"));
        Assert.Equal(RefusalReason.WrongGroup, _f.Put("moved", "3").Reason);
        Assert.Equal(RefusalReason.WrongGroup, Assert.Throws<QueryRefusedException>(() => _f.Value("moved")).Reason);

        // Only clients that know the slots of the group can scan it.
        Assert.Equal(["kept"], Scan(Kept).Records.Select(r => S(r.Key)));
        Assert.Equal(RefusalReason.WrongGroup, Assert.Throws<QueryRefusedException>(() => Scan(SlotSet.Of(_ => true))).Reason);
        Assert.Equal(RefusalReason.WrongGroup, Assert.Throws<QueryRefusedException>(() => Scan(null)).Reason);
    }

    [Fact]
    public void An_imported_record_keeps_its_revision_and_expiry()
    {
        Internal(
            Operation.ImportRecord(B("a"), B("1"), revision: 50, expiryMs: _f.Time + 100),
            Operation.ImportRecord(B("expired"), B("2"), revision: 51, expiryMs: _f.Time)
        );

        LatticeRecord record = _f.Read("a")!;
        Assert.Equal((50UL, _f.Time + 100, "1"), (record.Revision, ExpiryMs(record), record.Text));
        Assert.Null(_f.Value("expired"));

        _f.MoveClock(_f.Time + 100);
        Assert.Null(_f.Value("a"));
        Assert.Empty(_f.Rows(recordsOnly: true));
    }

    [Fact]
    public void The_clock_and_the_revision_continue_after_those_of_the_other_group()
    {
        _f.Put("a", "1", ttl: 500);

        Use(
            new SlotTable
            {
                Owned = Kept,
                ClockMs = _f.Time + 500,
                Revision = 1_000,
            }
        );

        Assert.Null(_f.Value("a"));
        Assert.Equal(1_001UL, _f.Put("b", "1").Revision);
    }

    [Fact]
    public void A_change_can_require_the_table_that_it_replaces()
    {
        var first = new SlotTable { Version = 1, Owned = Kept };
        Use(first);

        CommandResult refused = Internal(Condition.IsAbsent(default), Operation.Put(default, first.Encode()));
        CommandResult done = Internal(
            Condition.HasValue(default, first.Encode()),
            Operation.Put(default, (first with { Version = 2 }).Encode())
        );

        Assert.Equal(CommandStatus.ConditionFailed, refused.Status);
        Assert.Equal(first, SlotTable.TryDecode(refused.Records[0]!.Value.Span));
        Assert.Equal(CommandStatus.Done, done.Status);
        Assert.Equal(2UL, _f.Machine.Slots.Table!.Version);
    }

    [Fact]
    public void The_slots_are_part_of_the_state_on_disk_and_in_snapshots()
    {
        Use(new SlotTable { Owned = Kept });
        _f.Flush();
        using var other = new StateFixture();
        SnapshotTests.Install(_f.Machine, other.Machine);

        _f.Reopen();

        Assert.Equal(RefusalReason.WrongGroup, _f.Put("moved", "1").Reason);
        Assert.Equal(RefusalReason.WrongGroup, other.Put("moved", "1").Reason);
        Assert.Equal(CommandStatus.Done, other.Put("kept", "1").Status);
    }

    [Fact]
    public void Until_all_nodes_know_the_format_the_commands_of_nodes_are_rejected_as_by_earlier_versions()
    {
        _f.Level = 2;

        Assert.Equal(RefusalReason.Malformed, Use(new SlotTable { Owned = Kept }).Reason);

        Assert.Null(_f.Machine.Slots.Table);
    }

    [Fact]
    public void Clients_cannot_use_the_slot_table()
    {
        Use(new SlotTable { Owned = Kept });

        Assert.Equal(RefusalReason.Malformed, _f.Put("", "1").Reason);
        Assert.Equal(RefusalReason.Malformed, _f.Delete("").Reason);
        Assert.Throws<QueryRefusedException>(() => _f.Value(""));
    }

    [Fact]
    public void Changed_records_are_copied_in_pages_of_limited_size()
    {
        var journal = new MoveJournal(SlotSet.Of(_ => true));
        _f.Machine.Journal = journal;
        Assert.Empty(SlotReader.ReadRecords(_f.Machine, journal));
        string large = new('x', 100_000);
        for (int i = 0; i < 8; i++)
        {
            _f.Put($"key-{i}", large);
        }

        _f.Put("key-0", "small");
        _f.Delete("key-7");

        var pages = new List<List<Operation>>();
        while (journal.Count > 0)
        {
            pages.Add(SlotReader.ReadChanges(_f.Machine, journal));
        }

        Assert.All(pages, page => Assert.InRange(page.Sum(operation => operation.Value.Length), 0, 400_000));
        Operation[] all = [.. pages.SelectMany(page => page)];
        Assert.Equal([.. Enumerable.Range(0, 8).Select(i => $"key-{i}")], all.Select(operation => S(operation.Key)));
        Assert.Equal("small", S(all[0].Value));
        Assert.Equal(OperationKind.Delete, all[7].Kind);
    }

    [Fact]
    public void A_damaged_table_is_rejected()
    {
        var move = new SlotMove(SlotMoveRole.Target, 3, SlotSet.Range(5, 9), Digest: UInt128.MaxValue - 7);
        var table = new SlotTable
        {
            Version = 4,
            Owned = Kept,
            Move = move,
            HasLeftovers = true,
            ClockMs = 8,
            Revision = 9,
        };
        byte[] good = table.Encode();
        Assert.Equal(table, SlotTable.TryDecode(good));

        for (int length = 0; length < good.Length; length++)
        {
            Assert.Null(SlotTable.TryDecode(good.AsSpan(0, length)));
        }

        Assert.Equal(RefusalReason.Malformed, Internal(Operation.Put(default, B("no table"))).Reason);
    }

    private ScanResult Scan(SlotSet? slots) =>
        QueryBatch.DecodeScan(_f.Machine.Query(QueryBatch.EncodeScan(new ScanPage(default, default, 0, KeysOnly: false), slots?.Hash)));

    private CommandResult Use(SlotTable table) => Internal(Operation.Put(default, table.Encode()));

    private CommandResult Internal(params Operation[] operations) =>
        Assert.Single(_f.WriteRaw(WriteBatch.EncodeInternal(new Command([], operations))));

    private CommandResult Internal(Condition condition, Operation operation) =>
        Assert.Single(_f.WriteRaw(WriteBatch.EncodeInternal(new Command([condition], [operation]))));
}

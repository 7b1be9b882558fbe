using Lattice.Core.Commands;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.State;

/// <summary>The verification of moving records, by their source and by their target.</summary>
public sealed class CopyDigestTests : IDisposable
{
    private static readonly SlotSet Moving = SlotSet.Of(slot => slot != SlotHash.SlotOf("kept"u8));

    private readonly StateFixture _source = new() { Level = FeatureLevels.Oldest };
    private readonly StateFixture _target = new() { Level = FeatureLevels.Oldest };
    private readonly MoveJournal _journal = new(Moving);

    public CopyDigestTests()
    {
        _source.Put("kept", "1");
        _source.Put("large", new string('x', 100_000));
        _source.Put("lease", "1", ttl: 500);
        _source.Put("plain", "1");
        _source.Machine.Journal = _journal;
    }

    private bool SourceAgrees => _journal.MatchesStoredDigests(_source.Machine.Records);

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    [Fact]
    public void Both_groups_accept_a_copy_of_records_that_change_and_that_expire_earlier_in_the_target()
    {
        Assert.Equal(CommandStatus.Done, CopyAll());
        _target.MoveClock(_target.Time + 1000);
        _source.Put("kept", "2");
        _source.Put("large", "2");
        _source.Put("lease", "2", ttl: 5000);
        _source.Put("short", "2", ttl: 100);
        _source.Delete("plain");
        Assert.False(SourceAgrees);

        Assert.Equal(CommandStatus.Done, Send(SlotReader.ReadChanges(_source.Machine, _journal)));
        Assert.True(SourceAgrees);
    }

    [Fact]
    public void The_source_detects_a_change_that_its_journal_missed()
    {
        CopyAll();
        _source.Machine.Journal = null;
        _source.Put("plain", "2");

        Assert.False(SourceAgrees);
    }

    [Fact]
    public void A_damaged_digest_of_the_source_is_a_divergence_and_not_a_wrong_copy()
    {
        CopyAll();
        RecordStore records = _source.Machine.Records;
        using StateBatch damage = records.Engine.CreateBatch();
        damage.Put(records.Keys.Fill(RowKind.Digest, [0, 7]), [1, .. new byte[15]]);
        records.Engine.Write(damage);

        Divergence found = Assert.Throws<StateDivergenceException>(() => SourceAgrees).Divergence;

        Assert.Equal((DivergenceKind.StoredDigest, DivergencePhase.Read), (found.Kind, found.Phase));
    }

    [Fact]
    public void The_source_detects_records_that_were_skipped()
    {
        _journal.Next = "p"u8.ToArray();
        CopyAll();

        Assert.False(SourceAgrees);
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("lease")]
    public void The_target_detects_a_lost_deletion(string key)
    {
        CopyAll();
        _source.Delete(key);
        Assert.Single(SlotReader.ReadChanges(_source.Machine, _journal));

        Assert.Equal(CommandStatus.Refused, Send([]));
    }

    [Fact]
    public void The_target_detects_that_it_replaces_a_record_that_was_not_copied()
    {
        _target.Put("plain", "left over");

        Assert.Equal(CommandStatus.Refused, CopyAll());
    }

    [Fact]
    public void Records_that_expire_during_the_pause_are_not_copied_again()
    {
        CopyAll();
        Write(_source, new SlotMove(SlotMoveRole.Source, 2, Moving), []);
        _source.MoveClock(_source.Time + 1000);

        Assert.Equal(0, _journal.Count);
        Assert.True(SourceAgrees);
    }

    private static CommandStatus Write(StateFixture group, SlotMove move, List<Operation> records)
    {
        var command = new Command([], [.. records, Operation.Put(default, new SlotTable { Move = move }.Encode())]);
        return Assert.Single(group.WriteRaw(WriteBatch.EncodeInternal(command))).Status;
    }

    private CommandStatus CopyAll()
    {
        Send([]);
        return Send(SlotReader.ReadRecords(_source.Machine, _journal));
    }

    private CommandStatus Send(List<Operation> records) =>
        Write(_target, new SlotMove(SlotMoveRole.Target, _source.Machine.Group, Moving, _journal.Digest), records);
}

using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Tests.State;

/// <summary>The command with which the last group of a transaction executes its part and commits the others.</summary>
public sealed class DecisionTests : IDisposable
{
    private static readonly UInt128 Ticket = TransactionIds.TicketOf(TransactionIds.Create(7, 7, slot: 5));
    private static readonly UInt128 Id = TransactionIds.Numbered(Ticket, 1);
    private static readonly byte[] Other = StateFixture.B("in another group");

    private readonly StateFixture _group = new() { Level = FeatureLevels.Oldest };

    public DecisionTests() => Execute(Operation.Put(SystemKeys.Transaction(Ticket), default, TimeSpan.FromSeconds(5)));

    public void Dispose() => _group.Dispose();

    [Theory]
    [InlineData(1UL, 2UL)]
    [InlineData(500UL, 500UL)]
    public void The_part_and_the_record_get_a_revision_that_is_new_in_all_groups(ulong lowest, ulong revision)
    {
        Assert.Equal(revision, Decide(lowest).Revision);

        Assert.Equal(revision, _group.Read("total")!.Revision);
        Assert.Equal(0, _group.Machine.SystemRecords.Locked.Count);
        var reader = new FieldReader(Execute(Operation.Get(SystemKeys.Transaction(Id))).Records[0]!.Value);
        KeyRevision committed = Assert.Single(TransactionStep.Read(ref reader).Keys);
        Assert.Equal(revision, committed.Revision);
        Assert.Equal(Other, committed.Key.ToArray());
    }

    [Fact]
    public void A_decision_that_comes_after_the_end_of_its_ticket_does_nothing()
    {
        _group.Time += 5_000;

        CommandResult result = Decide(lowest: 1);

        Assert.Equal((CommandStatus.ConditionFailed, 0), (result.Status, result.Held.Count));
        AssertNothingWasDone();
    }

    [Fact]
    public void A_decision_waits_for_the_barrier_of_a_backup()
    {
        Execute(Operation.Put(SystemKeys.Barrier, default, TimeSpan.FromSeconds(1)));

        Assert.Equal(RefusalReason.Busy, Decide(lowest: 1).Reason);
        AssertNothingWasDone();
    }

    [Fact]
    public void A_decision_is_rejected_while_nodes_may_not_know_it()
    {
        _group.Level = 4;

        Assert.Equal(RefusalReason.FeatureLevel, Decide(lowest: 1).Reason);
        AssertNothingWasDone();
    }

    private void AssertNothingWasDone()
    {
        Assert.Null(_group.Read("total"));
        Assert.False(_group.Machine.SystemRecords.HasTransactions);
    }

    private CommandResult Decide(ulong lowest) =>
        Send(
            new Command([], [Operation.Increment(StateFixture.B("total"))])
            {
                Step = TransactionStep.Of(TransactionPhase.Decide, Id, [Other], lowest),
            }
        );

    private CommandResult Execute(Operation operation) => Send(new Command([], [operation]) { Step = TransactionStep.Execute });

    private CommandResult Send(Command command) => Assert.Single(_group.WriteRaw(WriteBatch.Encode([command])));
}

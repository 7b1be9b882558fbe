using System.Text;
using Lattice.Archive.Format;
using Lattice.Client;
using Lattice.Cluster.Tests.Archiving;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Requests;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Requests;

/// <summary>A client that does not follow the protocol of transactions must not harm the others.</summary>
public sealed class InventedStepTests
{
    private static readonly byte[] Low = KeyOf(group: 1);
    private static readonly byte[] High = KeyOf(group: 2);
    private static readonly UInt128 Ticket = TransactionIds.TicketOf(TransactionIds.Create(1, 1, SlotHash.SlotOf(High)));

    [Fact]
    public async Task A_revision_that_no_group_has_reached_is_rejected()
    {
        const ulong Invented = 1UL << 53;
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await BeginAsync(client);
        byte[] record = TransactionStep.Of(TransactionPhase.Commit, Ticket, [Low], Invented).Encode();
        Command[] steps =
        [
            DecisionOf(Invented),
            new Command([], []) { Step = TransactionStep.Of(TransactionPhase.Commit, Ticket, [High], Invented) },
            new Command([], [Operation.Put(SystemKeys.Transaction(Ticket), record)]) { Step = TransactionStep.Execute },
        ];

        foreach (Command step in steps)
        {
            var rejection = await Assert.ThrowsAsync<LatticeRequestException>(() => SendAsync(cluster, step));
            Assert.Contains("which no group has reached", rejection.Message, StringComparison.Ordinal);
        }

        Assert.InRange(
            (await client.ExecuteAsync(new Command([], [Operation.Put(Low, Low), Operation.Put(High, High)]))).Revision,
            1UL,
            1000UL
        );
    }

    [Fact]
    public async Task Transactions_go_on_after_a_client_has_raised_a_revision_as_far_as_it_may()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await BeginAsync(client);

        ulong raised = (await SendAsync(cluster, DecisionOf(1UL << 40))).Revision;

        for (ulong number = 1; number <= 3; number++)
        {
            CommandResult result = await client.ExecuteAsync(new Command([], [Operation.Put(Low, Low), Operation.Put(High, High)]));
            Assert.InRange(result.Revision, (1UL << 40) + number, raised + 1000);
        }
    }

    [Theory]
    [InlineData(30)]
    [InlineData(120)]
    public async Task A_decision_about_a_key_that_was_never_locked_does_not_end_the_archive(uint secondsLater)
    {
        await using ArchivedNodes nodes = await ArchivedNodes.StartAsync();
        await BeginAsync(nodes.Client);
        Assert.Equal(CommandStatus.Done, (await SendAsync(nodes.Cluster, DecisionOf(1))).Status);
        await nodes.Client.PutAsync(High, "later"u8.ToArray());
        ulong writtenMs = await ArchivedNodes.MarkAsync();
        await nodes.StopAndRetimeAsync(entry => entry.TimeMs, idleMinutes: 3);

        Assert.EndsWith("=later", await nodes.RestoreAsync(writtenMs + (1000 * secondsLater)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Full(Part.Archive)]
    public async Task A_step_whose_cause_has_the_time_of_a_wrong_clock_is_not_taken_for_an_invented_one(uint groupAhead)
    {
        const ulong MinuteMs = 60_000;
        await using ArchivedNodes nodes = await ArchivedNodes.StartAsync();
        ulong beforeMs = await ArchivedNodes.MarkAsync();
        await nodes.Client.ExecuteAsync(new Command([], [Operation.Put(Low, Low), Operation.Put(High, High)]));

        // Reads wait until both groups have applied their part.
        await Task.WhenAll(nodes.Client.GetAsync(Low), nodes.Client.GetAsync(High));
        await nodes.StopAndRetimeAsync(
            entry => entry.Group == groupAhead && entry.TimeMs > beforeMs ? entry.TimeMs + (4 * MinuteMs) : entry.TimeMs,
            idleMinutes: 6
        );

        var failure = await Assert.ThrowsAsync<ArchiveException>(() => nodes.RestoreAsync(beforeMs + (3 * MinuteMs)));

        Assert.StartsWith("The groups have no consistent state", failure.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await nodes.RestoreAsync(beforeMs + (5 * MinuteMs))).Split(' ').Length);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [Full(Part.Archive)]
    public async Task A_step_that_waits_for_one_behind_an_invented_one_is_not_taken_for_invented_under_a_wrong_clock(
        bool hasTwoPhases,
        bool locksAfterwards
    )
    {
        const ulong MinuteMs = 60_000;
        await using ArchivedNodes nodes = await ArchivedNodes.StartAsync();
        ulong beforeMs = await ArchivedNodes.MarkAsync();
        await BeginAsync(nodes.Client);
        await SendAsync(nodes.Cluster, DecisionOf(1));

        // Group 2 decides it, after the invented step.
        await (
            hasTwoPhases
                ? CommitInTwoPhasesAsync(nodes)
                : nodes.Client.ExecuteAsync(new Command([], [Operation.Put(Low, Low), Operation.Put(High, High)]))
        );
        await Task.WhenAll(nodes.Client.GetAsync(Low), nodes.Client.GetAsync(High));
        if (locksAfterwards)
        {
            await SendAsync(nodes.Cluster, PreparationOf(TransactionIds.Numbered(Ticket, 1)), group: 1);
        }

        await nodes.StopAndRetimeAsync(
            entry => entry.Group == 2 && entry.TimeMs > beforeMs ? entry.TimeMs + (4 * MinuteMs) : entry.TimeMs,
            idleMinutes: 9,
            joinAfterMs: beforeMs
        );

        var failure = await Assert.ThrowsAsync<ArchiveException>(() => nodes.RestoreAsync(beforeMs + (3 * MinuteMs)));

        Assert.StartsWith("The groups have no consistent state", failure.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await nodes.RestoreAsync(beforeMs + (6 * MinuteMs))).Split(' ').Length);
    }

    private static byte[] KeyOf(int group) =>
        Enumerable
            .Range(0, 100)
            .Select(number => Encoding.ASCII.GetBytes($"k/{number}"))
            .First(key => 1 + (2 * SlotHash.SlotOf(key) / SlotHash.Slots) == group);

    private static Task<CommandResult> BeginAsync(LatticeClient client) =>
        client.ExecuteAsync(
            new Command([], [Operation.Put(SystemKeys.Transaction(Ticket), default, TimeSpan.FromMinutes(1))])
            {
                Step = TransactionStep.Execute,
            }
        );

    private static Command PreparationOf(UInt128 transaction) =>
        new([], [Operation.Put(Low, Low)]) { Step = new TransactionStep(TransactionPhase.Prepare, transaction, []) };

    private static async Task CommitInTwoPhasesAsync(ArchivedNodes nodes)
    {
        UInt128 id = TransactionIds.Create(2, 2, SlotHash.SlotOf(High));
        CommandResult locked = await SendAsync(nodes.Cluster, PreparationOf(id), group: 1);
        var commit = TransactionStep.Of(TransactionPhase.Commit, id, [Low], locked.Revision + 1);
        Operation record = Operation.Put(SystemKeys.Transaction(id), commit.Encode());
        await SendAsync(nodes.Cluster, new Command([], [record]) { Step = TransactionStep.Execute });
        await SendAsync(nodes.Cluster, new Command([], []) { Step = commit }, group: 1);
    }

    /// <summary>Sends a step past the coordinator of the client library.</summary>
    private static async Task<CommandResult> SendAsync(InProcessCluster cluster, Command step, uint group = 2)
    {
        var request = new ShardRequest { Payload = WriteBatch.Encode([step]), TimeoutMs = 20_000 };
        ShardReply reply = await cluster[1].Services.GetRequiredService<ShardRouter>().WriteAsync(group, request);
        return reply.Status == ShardStatus.Ok
            ? WriteBatch.DecodeResults(reply.Payload)[0]
            : throw new LatticeRequestException(RefusalReason.Malformed, reply.Message);
    }

    private static Command DecisionOf(ulong revision) =>
        new([], [Operation.Put(High, High)])
        {
            Step = TransactionStep.Of(TransactionPhase.Decide, TransactionIds.Numbered(Ticket, 1), [Low], revision),
        };
}

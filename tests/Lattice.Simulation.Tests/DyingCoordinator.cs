using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;
using Lattice.Simulation.Library;

namespace Lattice.Simulation.Tests;

/// <summary>
/// Runs a <see cref="TwoPhaseCommit"/>, and dies after some calls. It leaves what the release of a lease can leave, and what the data of
/// version 0.4.0 can have for any transaction.
/// </summary>
internal sealed class DyingCoordinator(ClientScenario scenario, int calls) : ITransactionGroups
{
    private readonly SimulatedGateway _gateway = new(scenario.Cluster, node: 1);
    private int _callsLeft = calls;

    public Func<int, uint> Map => slot => scenario.Cluster.Catalog.GroupOf(slot)!.Value;

    /// <summary>Completes once the transaction has its result.</summary>
    public Task ExecuteAsync(Command command) => new TwoPhaseCommit(this, command with { Step = TransactionStep.Execute }).TryAsync();

    public ulong NextRandom() => 7;

    public async Task<CommandResult> SendAsync(uint group, Command command)
    {
        if (_callsLeft-- <= 0)
        {
            await new TaskCompletionSource().Task;
        }

        ShardReply reply = await _gateway.WriteAsync(group, new ShardRequest { Payload = WriteBatch.Encode([command]) });
        return WriteBatch.DecodeResults(reply.Payload)[0];
    }

    public Task PauseAsync(RefusalReason reason) => scenario.DelayAsync(10);

    public Task FinishAsync(Task resolution) => Task.CompletedTask;
}

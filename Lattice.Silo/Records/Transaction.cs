using Lattice.Client;
using Lattice.Grains.Requests;
using RecordOperation = Lattice.Grains.Requests.OperationKind;

namespace Lattice.Silo.Records;

/// <summary>The operations of a transaction for one outcome of its conditions.</summary>
internal enum TransactionBranch : byte
{
    Then,
    Else,
}

/// <summary>Executes the command of a branch.</summary>
internal delegate Task<CommandResult> CommandRunner(Command command, TransactionBranch branch);

/// <summary>A transaction: conditions, and operations for either outcome.</summary>
/// <param name="Conditions">The conditions.</param>
/// <param name="Then">Operations if all conditions hold.</param>
/// <param name="Else">Operations if a condition fails.</param>
public sealed record Transaction(IReadOnlyList<Condition> Conditions, IReadOnlyList<Operation> Then, IReadOnlyList<Operation> Else)
{
    // Each failed attempt is caused by a concurrent write to the same record.
    private const int MaxAttempts = 100;

    public IEnumerable<ReadOnlyMemory<byte>> Keys =>
        Conditions.Select(condition => condition.Key).Concat(Then.Concat(Else).Select(operation => operation.Key));

    private bool ElseOnlyReads => Else.All(operation => operation.Kind == RecordOperation.Get);

    /// <summary>Converts a transaction from JSON.</summary>
    /// <exception cref="FormatException">The transaction is invalid.</exception>
    public static Transaction Of(TransactionInput input)
    {
        var transaction = new Transaction(
            [.. ConvertEach("compare", input.Compare, comparison => comparison.ToConditions().ToArray()).SelectMany(each => each)],
            [.. ConvertEach("then", input.Then, operation => operation.ToOperation())],
            [.. ConvertEach("else", input.Else, operation => operation.ToOperation())]
        );
        return transaction.Conditions.Count + transaction.Then.Count > 0
            ? transaction
            : throw new FormatException($"It has no conditions and no operations. Write it as {TransactionInput.Example}.");
    }

    /// <summary>
    /// Runs the transaction. The cluster has no 'else' branch, so it is a second command. That takes effect only while the
    /// comparison still fails. So comparison and operations are atomic.
    /// </summary>
    /// <exception cref="LatticeException">
    /// The transaction failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.
    /// </exception>
    public Task<TransactionOutcome> RunAsync(ILatticeClient client, CancellationToken cancellation) =>
        RunAsync((command, _) => client.ExecuteAsync(command, cancellation));

    /// <inheritdoc cref="RunAsync(ILatticeClient, CancellationToken)"/>
    internal async Task<TransactionOutcome> RunAsync(CommandRunner execute)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            CommandResult first = await execute(new Command(Conditions, Then), TransactionBranch.Then);
            if (first.Status == CommandStatus.Done || Else.Count == 0)
            {
                return new TransactionOutcome(this, first, first.Status == CommandStatus.Done ? first : null);
            }

            // A busy record changes between any two commands. From the second attempt on, its comparison only has to fail still.
            int failed = first.Held.TakeWhile(held => held).Count();
            Condition[]? looser = attempt > 0 ? GuardsOfFailure(Conditions[failed], first.Records[failed]) : null;
            Task<TransactionOutcome?> second = looser is null
                ? RunElseIfUnchangedAsync(execute, first, failed)
                : RunElseIfStillFailingAsync(execute, first, failed, looser);
            if (await second is { } outcome)
            {
                return outcome;
            }
        }

        throw new LatticeUnavailableException(
            $"The compared records changed during all {MaxAttempts} attempts. Nothing was done. "
                + "Repeat the transaction when fewer clients write them."
        );
    }

    private static bool Holds(Condition condition, LatticeRecord? record) =>
        condition.Kind switch
        {
            ConditionKind.Absent => record is null,
            ConditionKind.Exists => record is not null,
            ConditionKind.RevisionEquals => record?.Revision == condition.Revision,
            _ => record is not null && record.Value.Span.SequenceEqual(condition.Value.Span),
        };

    /// <summary>Returns conditions under which 'else' writes only while a comparison fails; null if there are none.</summary>
    private Condition[]? GuardsOfFailure(Condition failed, LatticeRecord? seen) =>
        failed.Kind switch
        {
            _ when ElseOnlyReads => [],
            ConditionKind.Absent => [Condition.Exists(failed.Key)],
            ConditionKind.Exists => [Condition.IsAbsent(failed.Key)],

            // A record never returns to an earlier revision.
            ConditionKind.RevisionEquals when seen?.Revision > failed.Revision => [],
            _ => null,
        };

    private async Task<TransactionOutcome?> RunElseIfUnchangedAsync(CommandRunner execute, CommandResult compared, int failed)
    {
        ReadOnlyMemory<byte> key = Conditions[failed].Key;
        Condition still = compared.Records[failed] is { } seen ? Condition.HasRevision(key, seen.Revision) : Condition.IsAbsent(key);
        CommandResult result = await execute(new Command([still], Else), TransactionBranch.Else);
        return result.Status == CommandStatus.Done ? new TransactionOutcome(this, compared, result) : null;
    }

    /// <summary>Also reads the compared record, so that the outcome shows it as 'else' has found it.</summary>
    private async Task<TransactionOutcome?> RunElseIfStillFailingAsync(
        CommandRunner execute,
        CommandResult compared,
        int failed,
        Condition[] guards
    )
    {
        Condition condition = Conditions[failed];
        CommandResult result = await execute(new Command(guards, [.. Else, Operation.Get(condition.Key)]), TransactionBranch.Else);
        if (result.Status != CommandStatus.Done || (ElseOnlyReads && Holds(condition, result.Records[^1])))
        {
            return null;
        }

        LatticeRecord?[] records = [.. compared.Records];
        records[failed] = result.Records[^1];
        return new TransactionOutcome(this, compared with { Records = records }, result);
    }

    /// <summary>Converts the items of a list, and adds its place to the error of an item.</summary>
    private static List<TResult> ConvertEach<T, TResult>(string list, IReadOnlyList<T?>? items, Func<T, TResult> convert)
        where T : class
    {
        var converted = new List<TResult>();
        try
        {
            foreach (T? item in items ?? [])
            {
                converted.Add(convert(item ?? throw new FormatException($"The item is null. Write it as {TransactionInput.Example}.")));
            }
        }
        catch (FormatException e)
        {
            throw new FormatException($"At $.{list}[{converted.Count}]: {e.Message}", e);
        }

        return converted;
    }
}

/// <summary>The result of a transaction.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Compared">Result of the conditions.</param>
/// <param name="Done">Result of the operations; null if none were applied.</param>
public sealed record TransactionOutcome(Transaction Transaction, CommandResult Compared, CommandResult? Done)
{
    public bool Succeeded => Compared.Status == CommandStatus.Done;

    /// <summary>The operations that were applied.</summary>
    public IReadOnlyList<Operation> Operations =>
        Done is null ? []
        : Succeeded ? Transaction.Then
        : Transaction.Else;
}

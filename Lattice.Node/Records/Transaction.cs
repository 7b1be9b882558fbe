using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Node.Records;

/// <summary>A transaction: conditions, and operations for either outcome.</summary>
/// <param name="Conditions">The conditions.</param>
/// <param name="Then">Operations if all conditions hold.</param>
/// <param name="Else">Operations if a condition fails.</param>
internal sealed record Transaction(IReadOnlyList<Condition> Conditions, IReadOnlyList<Operation> Then, IReadOnlyList<Operation> Else)
{
    // Each failed attempt is caused by a concurrent write to the same record.
    private const int MaxAttempts = 100;

    public IEnumerable<ReadOnlyMemory<byte>> Keys =>
        Conditions.Select(condition => condition.Key).Concat(Then.Concat(Else).Select(operation => operation.Key));

    /// <summary>Converts a transaction from JSON.</summary>
    /// <exception cref="FormatException">The transaction is invalid.</exception>
    public static Transaction Of(TransactionInput input)
    {
        var transaction = new Transaction(
            [.. Each(input.Compare).SelectMany(c => c.ToConditions())],
            [.. Each(input.Then).Select(o => o.ToOperation())],
            [.. Each(input.Else).Select(o => o.ToOperation())]
        );
        return transaction.Conditions.Count + transaction.Then.Count > 0
            ? transaction
            : throw new FormatException($"It has no conditions and no operations. Write it as {TransactionInput.Example}.");
    }

    /// <summary>
    /// Runs the transaction. The cluster has no 'else' branch, so it is a second command. Its condition is that the record that
    /// failed the comparison has not changed since. So comparison and operations are still atomic.
    /// </summary>
    /// <exception cref="LatticeException">
    /// The transaction failed. After a <see cref="LatticeTimeoutException"/> its outcome is unknown.
    /// </exception>
    public async Task<TransactionOutcome> RunAsync(LatticeClient client, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            CommandResult first = await client.ExecuteAsync(new Command(Conditions, Then), cancellation);
            if (first.Status == CommandStatus.Done || Else.Count == 0)
            {
                return new TransactionOutcome(this, first, first.Status == CommandStatus.Done ? first : null);
            }

            int failed = first.Held.TakeWhile(held => held).Count();
            ReadOnlyMemory<byte> key = Conditions[failed].Key;
            Condition still = first.Records[failed] is { } seen ? Condition.HasRevision(key, seen.Revision) : Condition.IsAbsent(key);
            CommandResult second = await client.ExecuteAsync(new Command([still], Else), cancellation);
            if (second.Status == CommandStatus.Done)
            {
                return new TransactionOutcome(this, first, second);
            }
        }

        throw new LatticeUnavailableException(
            $"The compared records changed during all {MaxAttempts} attempts. Nothing was done. "
                + "Repeat the transaction when fewer clients write them."
        );
    }

    private static IEnumerable<T> Each<T>(IReadOnlyList<T?>? items)
        where T : class =>
        (items ?? []).Select(item => item ?? throw new FormatException($"A list contains null. Write it as {TransactionInput.Example}."));
}

/// <summary>The result of a transaction.</summary>
/// <param name="Transaction">The transaction.</param>
/// <param name="Compared">Result of the conditions.</param>
/// <param name="Done">Result of the operations; null if none were applied.</param>
internal sealed record TransactionOutcome(Transaction Transaction, CommandResult Compared, CommandResult? Done)
{
    public bool Succeeded => Compared.Status == CommandStatus.Done;

    /// <summary>The operations that were applied.</summary>
    public IReadOnlyList<Operation> Operations =>
        Done is null ? []
        : Succeeded ? Transaction.Then
        : Transaction.Else;
}

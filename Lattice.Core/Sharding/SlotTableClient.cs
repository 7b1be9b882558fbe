using Lattice.Core.Commands;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Sharding;

/// <summary>This node no longer leads the group whose slots move. The next leader continues.</summary>
internal sealed class LeadershipLostException() : Exception("This node no longer leads the group.");

/// <summary>A step of a move was rejected, or the copy differs from the source. The attempt cannot continue.</summary>
internal sealed class SlotMoveException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Whether the move was dropped because its groups differ in their clocks or ages. That is no defect.</summary>
    public bool IsCancelled { get; init; }
}

/// <summary>A table, and the operations that are executed together with its write.</summary>
internal sealed record TableChange(SlotTable Table, IReadOnlyList<Operation> Operations);

/// <summary>
/// Reads and replaces the <see cref="SlotTable"/> of a group. A change requires the table that it replaces, and no table occurs twice. So
/// a change that is sent again has no further effect, nor has one of an earlier attempt that arrives late.
/// </summary>
/// <param name="initial">The table that the group behaves as if it had, until it has one.</param>
/// <param name="send">Sends a write batch to the group.</param>
/// <param name="pause">Completes when it is time for another attempt.</param>
internal sealed class SlotTableClient(SlotTable initial, Func<ReadOnlyMemory<byte>, Task<Outcome>> send, Func<Task> pause)
{
    private static readonly TimeSpan Ages = TimeSpan.FromDays(365 * 500);

    private static ReadOnlyMemory<byte> Key => default;

    /// <summary>Called when the group has rejected a batch for lack of free space. It may throw to end the repetitions.</summary>
    public Func<Task>? OnDiskFull { get; set; }

    /// <summary>Reads the current table.</summary>
    /// <exception cref="LeadershipLostException">The group that gives up slots has another leader.</exception>
    public async Task<SlotTable> ReadAsync() => Found(await ExecuteAsync(new Command([Condition.IsAbsent(Key)], [])).ConfigureAwait(false));

    /// <summary>Reads the revision at which the current table was written.</summary>
    public async Task<ulong> ReadRevisionAsync() => (await GetAsync(Key).ConfigureAwait(false))?.Revision ?? 0;

    /// <summary>
    /// Reads the clock of a group that has a stored table; null if it has another one. No result contains the clock. So this writes the
    /// table again with a time to live that never ends, and subtracts that from its expiry.
    /// </summary>
    public async Task<ulong?> ReadClockAsync(SlotTable expected) =>
        await ExecuteAsync(
                expected,
                pages:
                [
                    [Operation.Put(Key, expected.Encode(), Ages)],
                ]
            )
            .ConfigureAwait(false) && await GetAsync(Key).ConfigureAwait(false) is { ExpiresAt: { } expiry }
            ? (ulong)(expiry - Ages).ToUnixTimeMilliseconds()
            : null;

    /// <summary>Makes the group record the topics of another one.</summary>
    public async Task AddTopicsAsync(TopicTable others)
    {
        for (bool isDone = others.IsEmpty; !isDone; )
        {
            TopicTable own = await GetAsync(SystemKeys.Topics).ConfigureAwait(false) is { } record
                ? TopicTable.Decode(record.Value.Span, record.Revision)
                : TopicTable.Empty;
            TopicTable all = others.Topics.Aggregate(own, (table, topic) => table.With(topic.Prefix));
            isDone = (await ExecuteAsync(all.Store()).ConfigureAwait(false)).Status == CommandStatus.Done;
        }
    }

    /// <summary>Executes pages of operations if the group has a certain table, and leaves the table as it is.</summary>
    /// <returns>False if the group has another table.</returns>
    public async Task<bool> ExecuteAsync(SlotTable expected, IEnumerable<IReadOnlyList<Operation>> pages) =>
        (await ExecuteAsync([.. pages.Select(page => new Command([Is(expected)], page))]).ConfigureAwait(false)).Status
        == CommandStatus.Done;

    /// <summary>Executes the operations and replaces the table, if the group has the expected one.</summary>
    /// <returns>The new table; null if the group has another one, or another condition does not hold.</returns>
    public Task<SlotTable?> ReplaceAsync(
        SlotTable expected,
        SlotTable next,
        IReadOnlyList<Operation> operations,
        params Condition[] also
    ) => ReplaceAsync(expected, [new TableChange(next, operations)], also);

    /// <summary>Makes several such changes in one batch. Each requires the table of the one before it.</summary>
    public async Task<SlotTable?> ReplaceAsync(SlotTable expected, IEnumerable<TableChange> changes, params Condition[] also)
    {
        List<Command> commands = [];
        SlotTable last = expected;
        foreach ((SlotTable table, IReadOnlyList<Operation> operations) in changes)
        {
            SlotTable next = table with { Version = last.Version + 1 };
            commands.Add(new Command([Is(last), .. also], [.. operations, Operation.Put(Key, next.Encode())]));
            last = next;
        }

        // An earlier attempt may have succeeded without an answer.
        CommandResult result = await ExecuteAsync([.. commands]).ConfigureAwait(false);
        return result.Status == CommandStatus.Done || Found(result) == last ? last : null;
    }

    private static Condition Is(SlotTable table) => table.Version == 0 ? Condition.IsAbsent(Key) : Condition.HasValue(Key, table.Encode());

    private async Task<LatticeRecord?> GetAsync(ReadOnlyMemory<byte> key) =>
        (await ExecuteAsync(new Command([], [Operation.Get(key)])).ConfigureAwait(false)).Records[0];

    private SlotTable Found(CommandResult result) =>
        result.Status == CommandStatus.ConditionFailed && result.Records[0] is { } record
            ? SlotTable.TryDecode(record.Value.Span)!
            : initial;

    /// <summary>Returns the result of the last command.</summary>
    private async Task<CommandResult> ExecuteAsync(params Command[] commands)
    {
        byte[] batch = WriteBatch.EncodeInternal(commands);
        for (; ; )
        {
            Outcome outcome = await send(batch).ConfigureAwait(false);
            if (outcome.Kind == OutcomeKind.Done)
            {
                IReadOnlyList<CommandResult> results = WriteBatch.DecodeResults(outcome.Result);
                return results.FirstOrDefault(result => result.Status == CommandStatus.Refused) is { } refused
                    ? throw new SlotMoveException($"A change of the slot table was rejected. {refused.Message}")
                    : results[^1];
            }

            if (outcome.Kind == OutcomeKind.Malformed)
            {
                throw new SlotMoveException($"A batch of {batch.Length} bytes was rejected while slots moved.");
            }

            if (outcome.Kind == OutcomeKind.DiskFull && OnDiskFull is not null)
            {
                await OnDiskFull().ConfigureAwait(false);
            }

            await pause().ConfigureAwait(false);
        }
    }
}

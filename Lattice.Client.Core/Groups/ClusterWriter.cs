using System.Collections.Concurrent;
using System.Text;
using Lattice.Client.Core.Commits;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;
using Lattice.Protocol.Transactions;

namespace Lattice.Client.Core.Groups;

/// <summary>Sends a command to the group of its slot, or coordinates it as a transaction over slots.</summary>
internal sealed class ClusterWriter(ShardMap map, Lazy<GroupRouter> router, TurnQueue queue, LatticeClientOptions options)
{
    // With more, their steps would wait behind each other until the tickets have expired.
    private static readonly Lane Transactions = Lane.Of("transactions", capacity: 512);

    private readonly ConcurrentDictionary<uint, GroupWriter> _writers = new();
    private readonly KeyQueue _turns = new();
    private readonly Tickets _tickets = new(options.Runtime);
    private readonly SlotUses _uses = new();
    private readonly Resolutions _resolutions = new(options.Runtime);

    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation)
    {
        // Under overload most transactions end here. Thrown through several methods, the exception would cost as much as their work.
        bool isSurplus =
            queue.TakesLongerThan(Transactions, options.LongestQueueing)
            && !cancellation.IsCancellationRequested
            && HasSeveralGroups(command);
        return isSurplus ? Task.FromException<CommandResult>(Overloaded()) : SendAsync(command, cancellation);
    }

    /// <inheritdoc cref="Resolutions.DrainAsync"/>
    public Task DrainAsync() => _resolutions.DrainAsync();

    private static LatticeOverloadedException Overloaded() => new(BacklogMessage.Text);

    private bool HasSeveralGroups(Command command) =>
        map.Known is { } known && HasSeveralGroups(TransactionParts.SlotsOf(command.Keys), known.GroupOf);

    private static bool HasSeveralGroups(HashSet<int> slots, Func<int, uint> groupOf) => slots.Select(groupOf).Distinct().Skip(1).Any();

    private async Task<CommandResult> SendAsync(Command command, CancellationToken cancellation)
    {
        int slot = command.Step is null ? command.Slot : -1;
        bool isPlain = IsPlain(command, slot);
        for (long began = options.Runtime.NowMs; ; )
        {
            Topology known = await map.GetAsync(cancellation).ConfigureAwait(false);
            CommandResult result = isPlain
                ? await Writer(known.GroupOf(slot)).WriteAsync(command, cancellation, began).ConfigureAwait(false)
                : await CoordinateAsync(command, new Groups(this, map, options, known, began, cancellation), cancellation)
                    .ConfigureAwait(false);
            if (result.Status != CommandStatus.Refused)
            {
                return result;
            }

            if (!result.Reason.IsTransient())
            {
                throw new LatticeRequestException(result.Reason, result.Message);
            }

            await map.PauseAsync(result.Reason, result.Message, known, began, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the command needs no coordinator: it has only puts, deletes and gets in one slot.</summary>
    private static bool IsPlain(Command command, int slot)
    {
        bool hasOneKey = command.Conditions.Count + command.Operations.Count == 1;
        bool isPlain = command.Step is null;
        for (int i = 0; i < command.Conditions.Count; i++)
        {
            isPlain &= i == 0 || SlotHash.SlotOf(command.Conditions[i].Key.Span) == slot;
        }

        for (int i = 0; i < command.Operations.Count; i++)
        {
            Operation operation = command.Operations[i];
            isPlain &= operation is { Kind: <= OperationKind.Get, Lease: 0 } && (hasOneKey || SlotHash.SlotOf(operation.Key.Span) == slot);
        }

        return isPlain;
    }

    private async Task<CommandResult> CoordinateAsync(Command command, Groups groups, CancellationToken cancellation)
    {
        EncodingLimits.CheckUnreserved(command);
        Command whole = LeaseCommands.Attach(command) with { Step = command.Step ?? TransactionStep.Execute };
        EncodingLimits.Check(whole);

        // The coordinator continues without its caller, so that no key stays locked.
        cancellation.ThrowIfCancellationRequested();
        Task<CommandResult> running = Start(whole, groups);
        CommandResult result;
        try
        {
            result = await running.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            TaskWaits.Observe(running);
            throw;
        }

        return whole.Operations.Count == command.Operations.Count ? result : WithoutLeases(result, command, whole);
    }

    private Task<CommandResult> Start(Command command, Groups groups)
    {
        HashSet<int> slots = TransactionParts.SlotsOf(command.Keys);
        return HasSeveralGroups(slots, groups.Map)
            ? AdmitAsync(command, slots, groups)
            : TransactionCoordinator.ExecuteAsync(groups, command);
    }

    /// <summary>Runs a transaction over groups when it is its turn.</summary>
    private async Task<CommandResult> AdmitAsync(Command command, HashSet<int> slots, Groups groups)
    {
        if (
            !await queue
                .EnterAsync(Transactions, cost: 1, options.LongestQueueing - groups.Elapsed, groups.Cancellation)
                .ConfigureAwait(false)
        )
        {
            groups.Cancellation.ThrowIfCancellationRequested();
            throw Overloaded();
        }

        bool isCounted = true;
        try
        {
            // One that waits for a key costs the cluster nothing. If it still counted, a hot key would stop all other transactions.
            return await CommitAsync(command, slots, groups, waits: Leave).ConfigureAwait(false);
        }
        finally
        {
            Leave();
        }

        void Leave()
        {
            if (isCounted)
            {
                isCounted = false;
                queue.Leave(Transactions, cost: 1);
            }
        }
    }

    private Task<CommandResult> CommitAsync(Command command, HashSet<int> slots, Groups groups, Action waits)
    {
        IEnumerable<ReadOnlyMemory<byte>> locked = command.Keys.Where(key => !SystemKeys.IsSystem(key.Span));
        if (command.Step!.Keys.Count > 0)
        {
            return _turns.RunAsync(locked, () => groups.ExecuteInTurnAsync(command, new TwoPhaseCommit(groups, command).TryAsync), waits);
        }

        Func<int, uint> groupOf = groups.Map;
        int lastSlot = _uses.ChooseLast(slots, groupOf);
        var commit = new LastGroupCommit(groups, _tickets, command, lastSlot);
        locked = locked.Where(key => groupOf(SlotHash.SlotOf(key.Span)) != groupOf(lastSlot));
        return _turns.RunAsync(locked, () => groups.ExecuteInTurnAsync(command, commit.TryAsync), waits);
    }

    private static CommandResult WithoutLeases(CommandResult result, Command command, Command whole)
    {
        for (int i = command.Conditions.Count; i < result.Held.Count; i++)
        {
            if (!result.Held[i])
            {
                throw new LatticeLeaseExpiredException(SystemKeys.LeaseOf(whole.Conditions[i].Key.Span));
            }
        }

        int count = result.Status == CommandStatus.Done ? command.Operations.Count : command.Conditions.Count;
        return result with { Records = [.. result.Records.Take(count)], Held = [.. result.Held.Take(count)] };
    }

    public GroupWriter Writer(uint group) =>
        _writers.GetOrAdd(group, static (id, state) => new GroupWriter(id, state.router.Value, state.options), (router, options));

    private sealed class Groups(
        ClusterWriter writer,
        ShardMap map,
        LatticeClientOptions options,
        Topology known,
        long began,
        CancellationToken cancellation
    ) : ITransactionGroups
    {
        private Topology _known = known;

        // What the transaction has last waited for.
        private string _obstacle = "A group has not answered in time, or the conditions kept changing. Check 'lattice status'.";

        public Func<int, uint> Map => _known.GroupOf;

        public CancellationToken Cancellation => cancellation;

        public TimeSpan Elapsed => TimeSpan.FromMilliseconds(options.Runtime.NowMs - began);

        public ulong NextRandom() => _known.Owner.Mark(options.Runtime.NextId());

        /// <summary>Executes a transaction that may have waited for others.</summary>
        public async Task<CommandResult> ExecuteInTurnAsync(Command command, Func<Task<CommandResult?>> tryCommit)
        {
            if (cancellation.IsCancellationRequested || Elapsed >= options.RequestTimeout)
            {
                // On another stack, because the next transaction begins when this one fails.
                await options.Runtime.Yield();
                cancellation.ThrowIfCancellationRequested();
                string first = Encoding.UTF8.GetString(command.Keys.First().Span);
                _obstacle = $"Earlier transactions of this client have held '{first}' or another of its keys all that time.";
                await PauseAsync(RefusalReason.Busy).ConfigureAwait(false);
            }

            return await TransactionCoordinator.ExecuteAsync(this, command, tryCommit).ConfigureAwait(false);
        }

        public async Task<CommandResult> SendAsync(uint group, Command command)
        {
            // Keys are unlocked even after the caller's time is over.
            long? since = command.Step?.Phase is TransactionPhase.Commit or TransactionPhase.Abort ? null : began;
            try
            {
                CommandResult result = await writer.Writer(group).WriteAsync(command, CancellationToken.None, since).ConfigureAwait(false);
                _obstacle = result.Reason == RefusalReason.Busy ? result.Message : _obstacle;
                return result;
            }
            catch (LatticeTimeoutException e) when (command.Step?.Phase is TransactionPhase.Prepare or TransactionPhase.Inspect)
            {
                // The coordinator does not commit after this, so a late step only locks keys for a while.
                throw new LatticeUnavailableException(
                    $"Group {group} did not lock the keys of the transaction in time. Nothing was done. Check 'lattice status'.",
                    e
                );
            }
        }

        public async Task PauseAsync(RefusalReason reason)
        {
            await map.PauseAsync(reason, _obstacle, _known, began, cancellation).ConfigureAwait(false);
            _known = await map.GetAsync(cancellation).ConfigureAwait(false);
        }

        public Task FinishAsync(Task resolution)
        {
            double leftMs = Math.Max(0, (options.RequestTimeout - Elapsed).TotalMilliseconds);

            return writer._resolutions.AddAsync(resolution, TimeSpan.FromMilliseconds(leftMs));
        }
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Groups;

/// <summary>Writes to one group. They are batched and belong to a session, so that retries are applied only once.</summary>
internal sealed class GroupWriter
{
    // The group forgets a session after five idle minutes. A write that is repeated in such a session would have an unknown outcome.
    private const long LongestIdleMs = 3 * 60_000;

    private readonly uint _group;
    private readonly GroupRouter _router;
    private readonly LatticeClientOptions _options;
    private readonly BatchQueue<Pending> _queue;
    private readonly Lazy<BatchQueue<Pending>> _urgent;

    // Each concurrent call has its own session. So a call that hangs does not make the group keep the results of the others.
    private readonly ConcurrentStack<(GroupSession Session, long SinceMs)> _idleSessions = new();

    private sealed class Pending(Command command, LatticeClientOptions options, long? began) : PendingRequest<CommandResult>(options, began)
    {
        public Command Command { get; } = command;
    }

    /// <summary>A write that the group rejected because of its current state.</summary>
    private readonly record struct RejectedWrite(Pending Request, int Position, CommandResult Rejection);

    public GroupWriter(uint group, GroupRouter router, LatticeClientOptions options)
    {
        _group = group;
        _router = router;
        _options = options;
        _queue = new(options, SizeOf, SendAsync) { Drops = Pending.Drop };
        _urgent = new(() => new(options, SizeOf, SendAsync, yields: false));

        static int SizeOf(Pending pending) => WriteBatch.SizeOf(pending.Command);
    }

    /// <param name="command">The command.</param>
    /// <param name="cancellation">Cancels the wait, and the write unless it has been sent.</param>
    /// <param name="began">When the call began of which this is a step or a repetition; null: now.</param>
    public async Task<CommandResult> WriteAsync(Command command, CancellationToken cancellation, long? began = null)
    {
        EncodingLimits.Check(command);
        var pending = new Pending(command, _options, began) { Cancellation = cancellation };
        await (pending.IsUrgent ? _urgent.Value : _queue).AddAsync(pending, cancellation).ConfigureAwait(false);
        return await pending.WaitAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(List<Pending> batch)
    {
        batch.RemoveAll(pending => pending.FailIfTimedOut());
        if (batch.Count == 0)
        {
            return;
        }

        using Activity? activity = ClientActivity.Call("lattice.write", _group, batch.Select(pending => pending.Caller));
        try
        {
            await CallAsync(batch).ConfigureAwait(false);
        }
        catch (LatticeException e) when (e.Rejected is not null)
        {
            await SendAsync(Pending.FailRejected(batch, e)).ConfigureAwait(false);
        }
        catch (LatticeDiskFullException e) when (batch.Exists(NeedsSpace))
        {
            // The group rejects a batch as a whole, and may accept its deletes alone.
            batch.FindAll(NeedsSpace).ForEach(pending => pending.Fail(e));
            await SendAsync(batch.FindAll(pending => !NeedsSpace(pending))).ConfigureAwait(false);
        }
        catch (WireFormatException e)
        {
            var unreadable = new LatticeException(
                $"{e.Message} The write may have been applied. Read the record before you repeat the write.",
                e
            );
            batch.ForEach(pending => pending.Fail(unreadable));
        }
        catch (Exception e)
        {
            // Each caller gets the exception.
            foreach (Pending pending in batch)
            {
                pending.Fail(e);
            }
        }
    }

    private static bool NeedsSpace(Pending pending) =>
        !pending.Command.Operations.All(operation => DiskReserve.Admits(operation.Kind, operation.Key.Span, operation.Value.Length));

    private async Task CallAsync(List<Pending> batch)
    {
        Command[] commands = [.. batch.Select(pending => pending.Command)];
        while (true)
        {
            GroupSession session = TakeIdleSession() ?? await OpenSessionAsync().ConfigureAwait(false);
            bool isForgotten = false;
            try
            {
                ReadOnlyMemory<byte> results = await _router
                    .CallAsync(_group, session.Begin(commands), null, batch.Max(pending => pending.Left), CancellationToken.None)
                    .ConfigureAwait(false);
                isForgotten = WriteBatch.IsSessionForgotten(results);
                if (!isForgotten)
                {
                    if (Answer(batch, WriteBatch.DecodeResults(results)) is { } rejected)
                    {
                        await WithdrawAsync(session, rejected).ConfigureAwait(false);
                    }

                    return;
                }

                // The group expired the idle session and applied nothing. The other sessions have been idle for even longer.
                _idleSessions.Clear();
            }
            finally
            {
                if (!isForgotten)
                {
                    _idleSessions.Push((session, _options.Runtime.NowMs));
                }
            }
        }
    }

    /// <summary>Answers the writes, except those that a later attempt could execute. Returns these; null if there are none.</summary>
    private static List<RejectedWrite>? Answer(List<Pending> batch, CommandResult[] results)
    {
        List<RejectedWrite>? rejected = null;
        for (int i = 0; i < batch.Count; i++)
        {
            if (results[i].Reason.IsTransient() || results[i].Reason is RefusalReason.NotACounter or RefusalReason.TransactionTooLarge)
            {
                (rejected ??= []).Add(new RejectedWrite(batch[i], i, results[i]));
            }
            else
            {
                batch[i].Answer(results[i]);
            }
        }

        return rejected;
    }

    /// <summary>
    /// Makes rejections final before the callers send their writes anew. The group does not remember rejections, and their reasons
    /// may pass. It would then execute a delayed attempt, of this client or of a node that forwarded the write.
    /// </summary>
    private async Task WithdrawAsync(GroupSession session, List<RejectedWrite> rejected)
    {
        byte[] payload = session.Withdraw(rejected.Select(write => write.Position));
        CommandResult[] results;
        try
        {
            TimeSpan left = rejected.Max(write => write.Request.Left);
            results = WriteBatch.DecodeResults(
                await _router.CallAsync(_group, payload, null, left, CancellationToken.None).ConfigureAwait(false)
            );
        }
        catch (LatticeException e)
        {
            rejected.ForEach(write => write.Request.Fail(NotWithdrawn(e)));
            return;
        }

        for (int i = 0; i < rejected.Count; i++)
        {
            if (results[i].Status == CommandStatus.Refused)
            {
                rejected[i].Request.Fail(NotWithdrawn(new LatticeRequestException(results[i].Reason, results[i].Message)));
            }
            else
            {
                // A result with records is that of a delayed attempt. A command without records can be repeated.
                rejected[i].Request.Answer(results[i].Records.Count > 0 ? results[i] : rejected[i].Rejection);
            }
        }
    }

    private LatticeTimeoutException NotWithdrawn(Exception reason) =>
        GroupRouter.UnknownOutcome($"Group {_group} rejected the write, and did not confirm that it has discarded it.", reason);

    private GroupSession? TakeIdleSession()
    {
        while (_idleSessions.TryPop(out (GroupSession Session, long SinceMs) idle))
        {
            if (_options.Runtime.NowMs - idle.SinceMs < LongestIdleMs)
            {
                return idle.Session;
            }
        }

        return null;
    }

    /// <summary>Asks the group for its applied index, by which the group distinguishes a new session from an expired one.</summary>
    private async Task<GroupSession> OpenSessionAsync()
    {
        ReadOnlyMemory<byte> answer = await _router
            .CallAsync(_group, QueryBatch.EncodeGets([]), ReadConsistency.Linearizable, _options.RequestTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        return new GroupSession(_options.Runtime.NewSession(QueryBatch.AppliedIndexOf(answer)));
    }
}

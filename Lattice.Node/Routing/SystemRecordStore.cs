using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Routing;

/// <summary>Reads and writes records of the system group from any node, with optimistic concurrency control.</summary>
internal sealed class SystemRecordStore(ReplicaHost host, LeaderRouter leaders, TimeProvider time) : ISystemRecordStore
{
    public const string Unavailable =
        "The system group has no leader that this node can reach, so nothing was changed. "
        + "'lattice status' shows which nodes are missing for a majority.";
    private const string Unknown =
        "The leader of the system group was lost during the change, whose outcome is unknown. Repeat the command.";

    public Task<SystemValue?> ReadAsync(string key, TimeSpan within) =>
        ReadAsync(Encoding.UTF8.GetBytes(key), new RetryTimer(time, within));

    /// <inheritdoc/>
    public Task<SystemValue?> ReadAsync(ReadOnlyMemory<byte> key, CancellationToken deadline) =>
        UntilAsync(retry => ReadAsync(key, retry), deadline);

    /// <inheritdoc/>
    public async Task<SystemValue?> ReadHereAsync(ReadOnlyMemory<byte> key)
    {
        if (host.HasLeft)
        {
            return null;
        }

        Outcome outcome = await host.QueryAsync(SystemCatalog.Group, SystemRecordBatch.Read(key), linearizable: false)
            .ConfigureAwait(false);
        return outcome.Kind == OutcomeKind.Done ? SystemRecordBatch.DecodeRead(outcome.Result) : null;
    }

    /// <inheritdoc/>
    public async Task<CommandResult?> WriteAsync(ReadOnlyMemory<byte> key, byte[]? value, SystemValue known, CancellationToken deadline)
    {
        byte[] batch = SystemRecordBatch.Write(key, value, SystemRecordBatch.IsUnchanged(key, known.Revision));
        return await UntilAsync(TryAsync, deadline).ConfigureAwait(false);

        async Task<CommandResult?> TryAsync(RetryTimer retry) =>
            await leaders.WriteAsync(SystemCatalog.Group, batch, retry).ConfigureAwait(false) is { Status: ShardStatus.Ok } reply
                ? DecodeWrite(reply.Payload)
                : null;
    }

    public async Task<SystemWrite> WriteAsync(string key, ulong revision, byte[]? value, TimeSpan within)
    {
        if (await QueryAsync(QueryBatch.EncodeGets([]), new RetryTimer(time, within)).ConfigureAwait(false) is not { } applied)
        {
            return new SystemWrite(SystemWriteOutcome.Failed, SystemValue.None, Unavailable);
        }

        byte[] name = Encoding.UTF8.GetBytes(key);
        Command command = SystemRecordBatch.Change(name, value, SystemRecordBatch.IsUnchanged(name, revision));
        Guid session = WriteBatch.NewSession(QueryBatch.AppliedIndexOf(applied), host.Random.NextBytes);
        byte[] batch = WriteBatch.Encode(session, 1, [(1, command)]);
        return ResultOf(await leaders.WriteAsync(SystemCatalog.Group, batch, new RetryTimer(time, within)).ConfigureAwait(false), value);
    }

    /// <summary>Decodes the result of a write.</summary>
    internal static CommandResult DecodeWrite(ReadOnlyMemory<byte> result) =>
        WriteBatch.DecodeResults(result)[0] switch
        {
            { Status: CommandStatus.Refused, Message: var why } => throw new InvalidOperationException(
                $"The system group rejected a record: {why}"
            ),
            var written => written,
        };

    private async Task<SystemValue?> ReadAsync(ReadOnlyMemory<byte> key, RetryTimer retry) =>
        await QueryAsync(SystemRecordBatch.Read(key), retry).ConfigureAwait(false) is { } result
            ? SystemRecordBatch.DecodeRead(result)
            : null;

    private async Task<ReadOnlyMemory<byte>?> QueryAsync(byte[] batch, RetryTimer retry)
    {
        ShardReply? reply = await leaders.QueryAsync(SystemCatalog.Group, batch, isLinearizable: true, retry).ConfigureAwait(false);
        return reply?.Status == ShardStatus.Ok ? reply.Payload : default(ReadOnlyMemory<byte>?);
    }

    /// <summary>Repeats an attempt until it has a result; the default value at the deadline.</summary>
    private async Task<T?> UntilAsync<T>(Func<RetryTimer, Task<T?>> attempt, CancellationToken deadline)
    {
        try
        {
            for (var retry = new RetryTimer(time, Timeout.InfiniteTimeSpan, deadline); ; await retry.NextAsync().ConfigureAwait(false))
            {
                if (await attempt(retry).WaitAsync(deadline).ConfigureAwait(false) is { } result)
                {
                    return result;
                }
            }
        }
        catch (OperationCanceledException)
        {
            return default;
        }
    }

    private static SystemWrite ResultOf(ShardReply reply, byte[]? value)
    {
        switch (reply.Status)
        {
            case ShardStatus.OutcomeUnknown:
                return new SystemWrite(SystemWriteOutcome.Unknown, SystemValue.None, Unknown);
            case ShardStatus.Unavailable:
                return new SystemWrite(SystemWriteOutcome.Failed, SystemValue.None, Unavailable);
            case not ShardStatus.Ok:
                return new SystemWrite(SystemWriteOutcome.Failed, SystemValue.None, reply.Message);
        }

        CommandResult result = WriteBatch.DecodeResults(reply.Payload)[0];
        return result.Status switch
        {
            CommandStatus.Done => new SystemWrite(
                SystemWriteOutcome.Done,
                value is null ? SystemValue.None : new SystemValue(result.Revision, value),
                ""
            ),
            CommandStatus.ConditionFailed => new SystemWrite(
                SystemWriteOutcome.Conflict,
                SystemRecordBatch.ValueOf(result.Records[0]),
                "The record was changed concurrently."
            ),
            _ => new SystemWrite(SystemWriteOutcome.Failed, SystemValue.None, result.Message),
        };
    }

    /// <summary>Changes a record and retries on concurrent changes.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="known">The record as this node knows it. If it is stale, the change is recomputed from the current one.</param>
    /// <param name="change">
    /// Computes the new value from the current record, whose value is empty if there is none. Returns null if nothing changes. May be
    /// called several times, also with its own result.
    /// </param>
    /// <param name="within">Timeout.</param>
    /// <returns>Reason why the change failed or its outcome is unknown; null on success.</returns>
    public async Task<string?> ChangeAsync(string key, SystemValue known, Func<SystemValue, byte[]?> change, TimeSpan within)
    {
        long began = time.GetTimestamp();
        while (change(known) is { } changed)
        {
            TimeSpan left = within - time.GetElapsedTime(began);
            SystemWrite written =
                left > TimeSpan.Zero
                    ? await WriteAsync(key, known.Revision, changed, left).ConfigureAwait(false)
                    : new SystemWrite(SystemWriteOutcome.Failed, SystemValue.None, Unavailable);
            switch (written.Outcome)
            {
                case SystemWriteOutcome.Done:
                    return null;
                case SystemWriteOutcome.Conflict:
                    known = written.Record;
                    break;
                default:
                    return written.Message;
            }
        }

        return null;
    }
}

public enum SystemWriteOutcome
{
    Done = 0,

    /// <summary>The record has another revision. Nothing was written.</summary>
    Conflict = 1,

    /// <summary>Nothing was written.</summary>
    Failed = 2,

    /// <summary>The leader was lost during the write, which may have succeeded.</summary>
    Unknown = 3,
}

/// <summary>Result of a write to the system group.</summary>
public sealed record SystemWrite(SystemWriteOutcome Outcome, SystemValue Record, string Message);

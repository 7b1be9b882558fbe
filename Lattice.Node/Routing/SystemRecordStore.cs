using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Routing;

/// <summary>Reads and writes records of the system group from any node, with optimistic concurrency control.</summary>
internal sealed class SystemRecordStore(
    NodeInfo node,
    ReplicaHost host,
    HostShards shards,
    LeaderChangeNotifier leaderChanges,
    PeerDirectory peers,
    TimeProvider time
)
{
    private const string Unavailable =
        "The system group has no leader that this node can reach, so nothing was changed. "
        + "'lattice status' shows which nodes are missing for a majority.";
    private const string Unknown =
        "The leader of the system group was lost during the change, whose outcome is unknown. Repeat the command.";

    // Delay before a read is retried that the known leader did not confirm.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly LeaderForwarder _forwarder = new(node.Node, shards, (to, group, batch) => peers.Find(to)?.Write(group, batch), time);

    /// <summary>Reads a record with linearizable consistency.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="within">Timeout.</param>
    /// <returns>The record; null if the group has no majority.</returns>
    public async Task<SystemValue?> ReadAsync(string key, TimeSpan within)
    {
        byte[] query = SystemRecordBatch.Read(Encoding.UTF8.GetBytes(key));
        for (long began = time.GetTimestamp(); ; )
        {
            int leader = host.LeaderOf(SystemCatalog.Group);
            Outcome outcome = await host.QueryAsync(SystemCatalog.Group, query, linearizable: true).ConfigureAwait(false);
            if (outcome.Kind == OutcomeKind.Done)
            {
                return SystemRecordBatch.DecodeRead(outcome.Result);
            }

            TimeSpan left = within - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return null;
            }

            await Task.WhenAny(
                    leaderChanges.ChangeFrom(SystemCatalog.Group, leader),
                    Task.Delay(leader == 0 || left < Pause ? left : Pause, time)
                )
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Writes a record if its revision is unchanged. If the leader is lost during the write, further attempts show whether it succeeded.
    /// </summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="revision">The expected revision; 0 if the record must not exist.</param>
    /// <param name="value">The new value; null to delete the record.</param>
    /// <param name="within">Timeout of an attempt. All together take at most twice as long.</param>
    public async Task<SystemWrite> WriteAsync(string key, ulong revision, byte[]? value, TimeSpan within)
    {
        long began = time.GetTimestamp();
        SystemWrite? unknown = null;
        while (true)
        {
            SystemWrite written = await TryWriteAsync(key, revision, value, within).ConfigureAwait(false);
            switch (written.Outcome)
            {
                case SystemWriteOutcome.Unknown when time.GetElapsedTime(began) < within:
                    unknown = written;
                    break;
                case SystemWriteOutcome.Conflict when unknown is not null && IsResult(written.Record, value):
                    return written with { Outcome = SystemWriteOutcome.Done };
                case SystemWriteOutcome.Failed when unknown is not null:
                    return unknown;
                default:
                    return written;
            }
        }
    }

    private static bool IsResult(SystemValue record, byte[]? value) =>
        value is null ? record.Revision == 0 : record.Revision != 0 && record.Value.Span.SequenceEqual(value);

    private async Task<SystemWrite> TryWriteAsync(string key, ulong revision, byte[]? value, TimeSpan within)
    {
        byte[] name = Encoding.UTF8.GetBytes(key);
        byte[] batch = SystemRecordBatch.Write(name, value, SystemRecordBatch.IsUnchanged(name, revision));
        ShardReply reply = await _forwarder.WriteAsync(SystemCatalog.Group, batch, within).ConfigureAwait(false);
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
    /// Computes the new value from the current one, which is empty if there is no record. Returns null if nothing changes. May be
    /// called several times, also with its own result.
    /// </param>
    /// <param name="within">Timeout.</param>
    /// <returns>Reason why the change failed or its outcome is unknown; null on success.</returns>
    public async Task<string?> ChangeAsync(string key, SystemValue known, Func<ReadOnlyMemory<byte>, byte[]?> change, TimeSpan within)
    {
        long began = time.GetTimestamp();
        while (change(known.Value) is { } changed)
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

internal enum SystemWriteOutcome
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
internal sealed record SystemWrite(SystemWriteOutcome Outcome, SystemValue Record, string Message);

using System.Text;
using Grpc.Core;
using Lattice.Grains.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Etcd.Storage;

/// <summary>Reads and writes the Lattice records of the key space. They share a tag, so one command can change several.</summary>
internal sealed class Journal(IEtcdGroup group, TimeSpan timeout, CancellationToken stopping, bool isLocal = false)
{
    public const string Prefix = "{etcd}/";

    /// <summary>This many records stay below the 8 MiB of a result.</summary>
    public const int RecordsPerQuery = 100;

    private const uint Format = 1;
    private const int MaxRecordBytes = 64 << 10;
    private const int MaxRecordsPerEntry = 56;

    // The fields of an entry beside its mutations.
    private const int EntryOverhead = 64;

    private static readonly byte[] HeadKey = Encoding.ASCII.GetBytes($"{Prefix}head");

    public static int Slot { get; } = SlotHash.SlotOf(HeadKey);

    public int PieceBytes => Math.Min(group.Limits.ValueBytes, MaxRecordBytes) - RecordChain.HeaderBytes;

    /// <summary>Records that a command can change beside the head.</summary>
    public int RecordsPerCommand => Math.Min(group.Limits.Operations - 1, RecordsPerQuery);

    public int MaxMutationBytes => (Math.Min(RecordsPerCommand, MaxRecordsPerEntry) * PieceBytes) - EntryOverhead;

    /// <summary>Reads from this node's replica, however old it is.</summary>
    public Journal Local => new(group, timeout, stopping, isLocal: true);

    /// <summary>Returns null if the group does not answer at once.</summary>
    public async Task<Head?> TryReadHeadAsync() =>
        await group.QueryAsync(QueryBatch.EncodeGets([HeadKey]), timeout, isLocal) is { IsEmpty: false } result
            ? Decode(QueryBatch.DecodeGets(result)[0])
            : null;

    public async Task<Head> ReadHeadAsync() => Decode((await ReadAsync([HeadKey]))[0]);

    /// <summary>Reads records linearizably, except in <see cref="Local"/>.</summary>
    public async Task<LatticeRecord?[]> ReadAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        byte[] batch = QueryBatch.EncodeGets(keys);
        for (var retry = new RetryTimer(group.Time, timeout, stopping); !retry.IsOver; await retry.NextAsync())
        {
            try
            {
                if (await group.QueryAsync(batch, timeout, isLocal).WaitAsync(stopping) is { IsEmpty: false } result)
                {
                    return QueryBatch.DecodeGets(result);
                }
            }
            catch (QueryRefusedException e) when (e.Reason is RefusalReason.WrongGroup or RefusalReason.Busy)
            {
                // The slot is moving to another group, or is briefly locked.
                continue;
            }
        }

        throw Errors.Timeout;
    }

    /// <summary>
    /// Replaces the head and executes the operations, if the head is unchanged. No value of the head recurs, so an attempt with an unknown
    /// outcome can be repeated.
    /// </summary>
    public async Task<WriteStatus> WriteAsync(Head before, Head after, IReadOnlyList<Operation> operations)
    {
        var command = new Command(
            [before.Epoch == 0 ? Condition.IsAbsent(HeadKey) : Condition.HasValue(HeadKey, before.ToByteArray())],
            [Operation.Put(HeadKey, after.ToByteArray()), .. operations]
        );
        bool mayBeExecuted = false;
        for (var retry = new RetryTimer(group.Time, timeout, stopping); !retry.IsOver; await retry.NextAsync())
        {
            (WriteStatus status, CommandResult? result) = await group.WriteAsync(command, timeout).WaitAsync(stopping);
            mayBeExecuted |= status == WriteStatus.Unknown;
            switch (result)
            {
                case { Status: CommandStatus.Done }:
                    return WriteStatus.Executed;
                case { Status: CommandStatus.ConditionFailed }:
                    return mayBeExecuted
                        ? await ResolveAsync(before, after, Decode(result.Records[0]), operations)
                        : WriteStatus.NotExecuted;
                case { Reason: not (RefusalReason.WrongGroup or RefusalReason.Busy) }:
                    throw Errors.Of(StatusCode.FailedPrecondition, $"lattice: the cluster rejected a record. {result.Message}");
                case null when status == WriteStatus.DiskFull && !mayBeExecuted:
                    return status;
            }
        }

        return mayBeExecuted ? WriteStatus.Unknown : WriteStatus.NotExecuted;
    }

    private static Head Decode(LatticeRecord? record)
    {
        if (record is null)
        {
            var none = new Checkpoint { Image = new Extent(), Log = new Extent() };
            return new Head
            {
                Format = Format,
                Log = new Extent(),
                Images = new Extent(),
                Checkpoint = none,
            };
        }

        try
        {
            Head head = Head.Parser.ParseFrom(record.Value.Span);
            return head is { Format: Format, Epoch: not 0, Log: not null, Images: not null, Checkpoint: { Image: not null, Log: not null } }
                ? head
                : throw new InvalidDataException($"The record {Prefix}head was changed, or has the format of a newer version.");
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"The record {Prefix}head was changed.", e);
        }
    }

    /// <summary>Finds out whether an earlier attempt was executed. None can be executed any more, because the head has changed.</summary>
    private async Task<WriteStatus> ResolveAsync(Head before, Head after, Head current, IReadOnlyList<Operation> operations)
    {
        if (current.Equals(after))
        {
            return WriteStatus.Executed;
        }

        if (after.Log.End == before.Log.End)
        {
            return WriteStatus.Unknown;
        }

        if (current.Log.End < after.Log.End)
        {
            return WriteStatus.NotExecuted;
        }

        // An entry begins with its epoch, so no other sequencer writes the same record.
        LatticeRecord? stored = (await ReadAsync([operations[0].Key]))[0];
        return stored is null ? WriteStatus.Unknown
            : stored.Value.Span.SequenceEqual(operations[0].Value.Span) ? WriteStatus.Executed
            : WriteStatus.NotExecuted;
    }
}

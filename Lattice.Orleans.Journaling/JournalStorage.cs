using System.Buffers;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.Journaling;
using Orleans.Storage;

namespace Lattice.Orleans.Journaling;

/// <summary>
/// One user's access to a journal. It changes the contents only if they are as it has last read or written them. A command may be repeated
/// after a lost answer, and then recognizes its own head by a random id.
/// </summary>
internal sealed class JournalStorage(JournalRecords records, JournalId id, string formatKey, ShardOwners owners) : IJournalStorage
{
    // Each conflict means that another user has made its change.
    private const int MaxConflicts = 100;

    // The head as of this user's last read or write of the contents.
    private (LatticeRecord? Record, JournalHead? Head)? _known;

    public bool IsCompactionRequested => _known?.Head?.NeedsCompaction == true;

    public async ValueTask ReadAsync(IJournalStorageConsumer consumer, CancellationToken cancellationToken)
    {
        (LatticeRecord? record, ReadOnlyMemory<byte>[] segments) = await ReadContentsAsync(cancellationToken).ConfigureAwait(true);
        Remember(record);
        consumer.Read(segments.AsEnumerable(), JournalHead.DecodeExisting(record)?.Metadata, complete: true);
    }

    public async ValueTask AppendAsync(ReadOnlySequence<byte> value, CancellationToken cancellationToken)
    {
        byte[] bytes = value.ToArray();
        if (bytes.Length > JournalRecords.SegmentsPerCommand * JournalRecords.SegmentBytes)
        {
            // Before the head has changed, two writers could mix their segments in one generation.
            (LatticeRecord? record, ReadOnlyMemory<byte>[] segments) = await ReadContentsAsync(cancellationToken).ConfigureAwait(false);
            _known ??= (record, JournalHead.DecodeExisting(record));
            using var whole = new MemoryStream();
            Array.ForEach([.. segments, bytes], segment => whole.Write(segment.Span));
            await ReplaceAsync(whole.ToArray(), cancellationToken).ConfigureAwait(false);
            return;
        }

        await ChangeContentsAsync(Append, cancellationToken).ConfigureAwait(false);

        HeadChange Append(JournalHead head)
        {
            Operation[] writes = records.Split(head.Generation, head.Segments, bytes);
            return new HeadChange(head with { Segments = head.Segments + writes.Length, Bytes = head.Bytes + bytes.Length }, [], writes);
        }
    }

    public ValueTask ReplaceAsync(ReadOnlySequence<byte> value, CancellationToken cancellationToken) =>
        new(ReplaceAsync(value.ToArray(), cancellationToken));

    public async ValueTask DeleteAsync(CancellationToken cancellationToken)
    {
        LatticeRecord marked = await ChangeContentsAsync(head => new HeadChange(head with { IsDeleted = true }, [], []), cancellationToken)
            .ConfigureAwait(false);
        await records.FinishDeletionAsync(marked, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<bool> CreateIfNotExistsAsync(
        IReadOnlyDictionary<string, string>? metadata = null,
        CancellationToken cancellationToken = default
    )
    {
        JournalHead created = JournalHead.New() with
        {
            Properties = new(metadata ?? new Dictionary<string, string>(), StringComparer.Ordinal),
        };
        JournalHead? stored = await ChangeMetadataAsync(created.Tag, present => present is null ? created : null, cancellationToken)
            .ConfigureAwait(false);
        return stored is not null;
    }

    public async ValueTask<IJournalMetadata?> GetMetadataAsync(CancellationToken cancellationToken = default) =>
        JournalHead.DecodeExisting(await records.ReadHeadAsync(cancellationToken).ConfigureAwait(false)) is { } head
            ? (await owners.WithOwnVersionAsync(head, cancellationToken).ConfigureAwait(false)).Metadata
            : null;

    public async ValueTask<IJournalMetadata?> UpdateMetadataAsync(
        IReadOnlyDictionary<string, string>? set = null,
        IEnumerable<string>? remove = null,
        string? expectedETag = null,
        CancellationToken cancellationToken = default
    )
    {
        (string tag, string[] removed) = (StateValue.NewId(), [.. remove ?? []]);
        return (await ChangeMetadataAsync(tag, Update, cancellationToken).ConfigureAwait(false))?.Metadata;

        JournalHead? Update(JournalHead? head)
        {
            if (head is null || (expectedETag is not null && expectedETag != head.Tag))
            {
                return null;
            }

            var properties = head.Properties.Where(property => !removed.Contains(property.Key)).ToDictionary(StringComparer.Ordinal);
            foreach ((string name, string value) in set ?? new Dictionary<string, string>())
            {
                properties[name] = value;
            }

            return head with
            {
                Properties = properties,
                Tag = tag,
            };
        }
    }

    private static bool IsWithoutContents(JournalHead? head) => head is null or { Write: "" };

    private void Remember(LatticeRecord? record) => _known = (record, JournalHead.DecodeExisting(record));

    private LatticeOverloadedException TooManyConflicts() =>
        new($"Other users keep changing the journal '{id.Value}'. Nothing was done. Try again.");

    private InconsistentStateException Conflict() =>
        new($"Another activation, another silo or a restore has changed the journal '{id.Value}'.");

    private async Task<(LatticeRecord? Head, ReadOnlyMemory<byte>[] Segments)> ReadContentsAsync(CancellationToken cancellation)
    {
        LatticeRecord? record = await records.ReadHeadAsync(cancellation).ConfigureAwait(false);
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            ReadOnlyMemory<byte>[]? segments = JournalHead.DecodeExisting(record) is { } head
                ? await records.ReadSegmentsAsync(head, cancellation).ConfigureAwait(false)
                : [];
            if (segments is not null)
            {
                return (record, segments);
            }

            LatticeRecord? changed = await records.ReadHeadAsync(cancellation).ConfigureAwait(false);
            if (changed?.Revision == record!.Revision)
            {
                throw new InvalidDataException($"The journal '{id.Value}' lacks some of its records. Restore them from a backup.");
            }

            record = changed;
        }

        throw TooManyConflicts();
    }

    /// <summary>Segments that exceed a command are written first. No head names their generation until all are stored.</summary>
    private async Task ReplaceAsync(byte[] bytes, CancellationToken cancellation)
    {
        string generation = StateValue.NewId();
        Operation[] writes = records.Split(generation, first: 0, bytes);
        if (writes.Length > JournalRecords.KeysPerCommand)
        {
            throw new InvalidOperationException(
                $"The journal '{id.Value}' would have {bytes.Length} bytes. It can have {JournalRecords.KeysPerCommand} MB."
            );
        }

        Operation[] early = [.. writes.SkipLast(JournalRecords.SegmentsPerCommand)];
        foreach (Operation[] some in early.Chunk(JournalRecords.SegmentsPerCommand))
        {
            await records.ExecuteAsync(new Command([], some), cancellation).ConfigureAwait(false);
        }

        LatticeRecord replaced = await ChangeContentsAsync(Replace, cancellation).ConfigureAwait(false);
        await records.DeleteOtherSegmentsAsync(replaced, cancellation).ConfigureAwait(false);

        HeadChange Replace(JournalHead head) =>
            new(
                head with
                {
                    Generation = generation,
                    Segments = writes.Length,
                    Bytes = bytes.Length,
                    ReplacedBytes = bytes.Length,
                },
                Array.ConvertAll(early, write => Condition.Exists(write.Key)),
                writes[early.Length..]
            );
    }

    /// <summary>Returns the new head. A concurrent change of only the properties is kept.</summary>
    /// <exception cref="InconsistentStateException">The contents are not the known ones.</exception>
    private async Task<LatticeRecord> ChangeContentsAsync(Func<JournalHead, HeadChange> change, CancellationToken cancellation)
    {
        if (_known is null)
        {
            Remember(await records.ReadHeadAsync(cancellation).ConfigureAwait(false));
        }

        (LatticeRecord? record, JournalHead? known) = _known!.Value;
        string write = StateValue.NewId();
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            HeadChange next = change(JournalHead.DecodeExisting(record) ?? JournalHead.New());
            byte[] value = (next.Head with { Write = write, FormatKey = formatKey }).Encode();
            var command = new Command(
                [records.HeadIs(record), .. next.Conditions],
                [Operation.Put(records.HeadKey, value), .. next.Writes]
            );
            CommandResult result = await records.ExecuteAsync(command, cancellation).ConfigureAwait(false);
            record = result.Status == CommandStatus.Done ? new LatticeRecord(value, result.Revision, ExpiresAt: null) : result.Records[0];
            if (JournalHead.Decode(record)?.Write == write)
            {
                Remember(record);
                return record!;
            }

            JournalHead? present = JournalHead.DecodeExisting(record);
            bool isSame = known is null
                ? IsWithoutContents(present)
                : (present?.Generation, present?.Write) == (known.Generation, known.Write);
            if (!isSame || result.Held[0])
            {
                throw Conflict();
            }
        }

        throw TooManyConflicts();
    }

    /// <summary>Stores the head that a function returns for the present one, unless that is null.</summary>
    private async Task<JournalHead?> ChangeMetadataAsync(
        string tag,
        Func<JournalHead?, JournalHead?> change,
        CancellationToken cancellation
    )
    {
        LatticeRecord? record = await records.ReadHeadAsync(cancellation).ConfigureAwait(false);
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            JournalHead? present = JournalHead.DecodeExisting(record);
            if (present?.Tag == tag)
            {
                return present;
            }

            if (change(present) is not { } next)
            {
                return null;
            }

            var command = new Command([records.HeadIs(record)], [Operation.Put(records.HeadKey, next.Encode())]);
            CommandResult result = await records.ExecuteAsync(command, cancellation).ConfigureAwait(false);
            if (result.Status == CommandStatus.Done)
            {
                return next;
            }

            record = result.Records[0];
        }

        throw TooManyConflicts();
    }

    private sealed record HeadChange(JournalHead Head, Condition[] Conditions, Operation[] Writes);
}

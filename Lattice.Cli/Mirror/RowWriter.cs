using Lattice.Client.Core.Commits;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

namespace Lattice.Cli.Mirror;

/// <summary>Makes the rows equal to records, within the caller's transaction.</summary>
internal sealed class RowWriter(IMirrorSource source, MirrorSchema schema, CancellationToken cancellation)
{
    // PostgreSQL's indexes take entries of up to 2,704 bytes.
    private const int MaxKeyBytes = 2600;

    // Compression and references can make rows much larger than their records.
    private const int MaxStatementBytes = 4 << 20;

    public async Task ApplyAsync(ChangeBatch batch)
    {
        foreach (
            IGrouping<TableId?, KeyValuePair<ReadOnlyMemory<byte>, LatticeRecord?>> changes in batch.Records.GroupBy(change =>
                source.TableOf(change.Key.Span)
            )
        )
        {
            if (changes.Key is { } id)
            {
                await ApplyAsync(await schema.FindOrCreateAsync(id), [.. changes], batch);
            }
        }

        foreach (
            IGrouping<TableId?, KeyValuePair<ReadOnlyMemory<byte>, DateTimeOffset?>> expiries in batch.Expiries.GroupBy(change =>
                source.TableOf(change.Key.Span)
            )
        )
        {
            if (expiries.Key is { } id && schema.Find(id) is { } table)
            {
                await table.SetExpiriesAsync([.. expiries]);
            }
        }
    }

    /// <summary>Makes the rows of all tables within the range of a chunk equal to its records.</summary>
    /// <param name="chunk">The records, without those of <paramref name="newer"/>.</param>
    /// <param name="newer">Keys whose rows may be newer than the records.</param>
    /// <param name="trustsRevisions">Whether a row with the record's revision counts as equal.</param>
    public async Task<ChangedRows> CompareAsync(Chunk chunk, byte[][] newer, bool trustsRevisions)
    {
        Dictionary<MirrorTable, List<ScannedRecord>> byTable = schema.Tables.ToDictionary(table => table, _ => new List<ScannedRecord>());
        foreach (ScannedRecord found in chunk.Records)
        {
            if (source.TableOf(found.Key.Span) is { } id)
            {
                MirrorTable table = await schema.FindOrCreateAsync(id);
                byTable.TryAdd(table, []);
                byTable[table].Add(found);
            }
        }

        ChangedRows changed = default;
        foreach ((MirrorTable table, List<ScannedRecord> own) in byTable)
        {
            List<byte[]> current = trustsRevisions && own.Count > 0 ? await table.FindCurrentAsync(own) : [];
            HashSet<ReadOnlyMemory<byte>> skipped = new(current.Select(key => (ReadOnlyMemory<byte>)key), KeyComparer.Instance);
            Written written = await WriteAsync(table, own.Where(found => !skipped.Contains(found.Key)), changed: null);
            changed +=
                written.Changed + await table.DeleteOthersAsync(chunk.Range, [.. newer, .. current, .. written.Outdated], written.Rows);
        }

        return changed;
    }

    private static int SizeOf(object?[] row) => row.Sum(value => (value as string)?.Length ?? (value as byte[])?.Length ?? sizeof(long));

    private static void RequireShortKey(ReadOnlyMemory<byte> key)
    {
        if (key.Length > MaxKeyBytes)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The key that begins with '{ByteText.Escape(key.Span[..100])}' has more than the {MaxKeyBytes} bytes that PostgreSQL can "
                    + "index. Delete that record, or mirror another prefix."
            );
        }
    }

    private async Task ApplyAsync(MirrorTable table, KeyValuePair<ReadOnlyMemory<byte>, LatticeRecord?>[] changes, ChangeBatch batch)
    {
        IEnumerable<ScannedRecord> present = changes
            .Where(change => change.Value is not null)
            .Select(change => new ScannedRecord(change.Key, change.Value!));
        Written written = await WriteAsync(table, present, batch);
        bool mayHaveOthers = table.Shape.PrimaryKey.Length > 1 || written.Rows.Count < changes.Length;
        if (mayHaveOthers)
        {
            IEnumerable<ReadOnlyMemory<byte>> outdated = written.Outdated.Select(key => (ReadOnlyMemory<byte>)key);
            IEnumerable<ReadOnlyMemory<byte>> keys = changes.Select(change => change.Key).Except(outdated, KeyComparer.Instance);
            await table.DeleteOthersAsync(keys.Select(key => key.ToArray()), written.Rows);
        }
    }

    private async Task<Written> WriteAsync(MirrorTable table, IEnumerable<ScannedRecord> records, ChangeBatch? changed)
    {
        var written = new Written();
        (List<object?[]> waiting, long bytes) = ([], 0);
        foreach (ScannedRecord found in records)
        {
            RequireShortKey(found.Key);
            byte[] key = found.Key.ToArray();
            if (await source.ReadRowsAsync(found, changed, cancellation) is not { } rows)
            {
                written.Outdated.Add(key);
                continue;
            }

            waiting.AddRange(
                rows.Select(row => (object?[])[.. row, (long)found.Record.Revision, found.Record.ExpiresAt?.UtcDateTime, key])
            );
            bytes += rows.Sum(SizeOf);
            if (bytes > MaxStatementBytes)
            {
                await FlushAsync();
            }
        }

        await FlushAsync();
        return written;

        async Task FlushAsync()
        {
            if (waiting.Count > 0)
            {
                written.Changed += await table.WriteAsync(waiting);
                written.Rows.AddRange(waiting.Select(table.Shape.WithOnlyPrimaryKey));
                (waiting, bytes) = ([], 0);
            }
        }
    }

    private sealed class Written
    {
        public ChangedRows Changed { get; set; }

        /// <summary>The rows that the records have, without their values.</summary>
        public List<object?[]> Rows { get; } = [];

        /// <summary>The keys of records that have changed again. The next changes bring their rows.</summary>
        public List<byte[]> Outdated { get; } = [];
    }
}

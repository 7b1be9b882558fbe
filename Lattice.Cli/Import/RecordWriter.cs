using System.Text;

namespace Lattice.Cli.Import;

/// <summary>
/// Writes records concurrently, because each write waits for the disks of a majority. Two writes to the same key are never
/// concurrent, so the later one wins.
/// </summary>
/// <param name="write">Writes one record, or deletes its key if it has expired.</param>
internal sealed class RecordWriter(Func<ImportRecord, Task> write)
{
    private const int MaxRecords = 4096;
    private const long MaxBytes = 16 << 20;

    private readonly Queue<(ImportRecord Record, Task Written)> _pending = new();
    private readonly HashSet<string> _keys = new(StringComparer.Ordinal);
    private long _pendingBytes;

    /// <summary>Number of written records. They are contiguous: all earlier records are written too.</summary>
    public long Written { get; private set; }

    /// <summary>The oldest record whose write has not succeeded; null if all have.</summary>
    public ImportRecord? Oldest => _pending.TryPeek(out (ImportRecord Record, Task Written) first) ? first.Record : null;

    /// <summary>Starts to write a record. Waits while too many writes are in flight.</summary>
    /// <exception cref="Exception">The write of <see cref="Oldest"/> failed.</exception>
    public async ValueTask AddAsync(ImportRecord record)
    {
        string key = KeyOf(record);
        while (_pending.Count == MaxRecords || _pendingBytes > MaxBytes || _keys.Contains(key))
        {
            await FinishOldestAsync();
        }

        _keys.Add(key);
        _pendingBytes += SizeOf(record);
        _pending.Enqueue((record, write(record)));
    }

    /// <summary>Waits until all records are written.</summary>
    /// <exception cref="Exception">The write of <see cref="Oldest"/> failed. The other writes have ended.</exception>
    public async Task FinishAsync()
    {
        while (_pending.Count > 0)
        {
            await FinishOldestAsync();
        }
    }

    private async ValueTask FinishOldestAsync()
    {
        (ImportRecord record, Task written) = _pending.Peek();
        try
        {
            await written;
        }
        catch
        {
            await Task.WhenAll(_pending.Select(p => p.Written)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        _pending.Dequeue();
        _keys.Remove(KeyOf(record));
        _pendingBytes -= SizeOf(record);
        Written += record.IsExpired ? 0 : 1;
    }

    // Maps each byte to one character, because byte arrays are compared by reference.
    private static string KeyOf(ImportRecord record) => Encoding.Latin1.GetString(record.Key);

    private static long SizeOf(ImportRecord record) => record.Key.Length + record.Value.Length;
}

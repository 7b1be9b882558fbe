using Lattice.Core.Commands;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>
/// The progress of a copy of moving slots: the records that changed since they were copied, and the digest of the copy. The leader of the
/// group that gives the slots up keeps it in memory. Used by the group's loop.
/// </summary>
internal sealed class MoveJournal(SlotSet slots)
{
    /// <summary>Most changed records that are remembered: about 150 MB with keys of 32 bytes.</summary>
    public const int MaxKeys = 1_000_000;

    // A page has a limited number of operations, so each record counts with at least this size.
    private const int LeastBytes = SlotReader.MaxBytes / SlotReader.MaxOperations;

    private readonly HashSet<byte[]> _keys = new(ByteKeyComparer.Instance);
    private readonly Queue<CopiedRecord> _order = new();

    // Sums of the hashes of the records before Next: of the moving ones as they were copied, and of the others as they are now.
    private UInt128 _copied;
    private UInt128 _staying;
    private long _bytes;

    /// <summary>The version of a changed record that the target has. The hash is 0 if it has none.</summary>
    private readonly record struct CopiedRecord(byte[] Key, UInt128 Hash, int Bytes);

    /// <summary>Number of records that changed since they were copied.</summary>
    public int Count => _order.Count;

    /// <summary>About how many pages those records fill.</summary>
    public double Pages => (double)_bytes / SlotReader.MaxBytes;

    /// <summary>Whether there were too many keys to remember, so that the move has to start again.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Key at which the first pass over the records continues; null if it is complete.</summary>
    public byte[]? Next { get; set; } = [];

    /// <summary>The <see cref="CopyDigest"/> that the target has after all operations that were returned.</summary>
    public UInt128 Digest { get; private set; }

    public void Add(IReadOnlyList<Effect> effects)
    {
        for (int i = 0; i < effects.Count && !IsIncomplete; i++)
        {
            if (Next is null || effects[i].Key.Span.SequenceCompareTo(Next) < 0)
            {
                Add(effects[i]);
            }
        }
    }

    /// <summary>Counts a record of the first pass. Returns the operation that copies it; null if it does not move.</summary>
    public Operation? Copy(RecordStore records, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        records.Check(key, stored);
        var row = new RowView(stored);
        if (!Moves(key))
        {
            _staying += row.Hash;
            return null;
        }

        _copied += row.Hash;
        Digest += row.Hash;
        return Operation.ImportRecord(key.ToArray(), row.Value.ToArray(), row.Revision, row.ExpiryMs);
    }

    /// <summary>Removes the record that changed first. Returns the operation that copies it again; null if none has changed.</summary>
    public Operation? TakeChange(RecordStore records)
    {
        if (!_order.TryDequeue(out CopiedRecord before))
        {
            return null;
        }

        byte[] key = before.Key;
        _keys.Remove(key);
        _bytes -= before.Bytes;
        StateRecord now = records.Read(key);
        _copied += now.Hash - before.Hash;
        Digest += now.Exists ? now.Hash : CopyDigest.Of(records.Keys.Group, OperationKind.Delete, key);
        Digest -= before.Hash;
        return now.Exists ? Operation.ImportRecord(key, now.Value, now.Revision, now.ExpiryMs) : Operation.Delete(key);
    }

    /// <summary>
    /// Whether the copied records and those that stay add up to the group's stored digests. If so, the copy misses no record and no change.
    /// Reads one row for each bucket, however many records there are.
    /// </summary>
    public bool MatchesStoredDigests(RecordStore records)
    {
        // The digests in memory include entries that the leader has executed ahead.
        var stored = new DigestTable(records.Keys.Group);
        stored.Load(records.Engine, records.Keys);
        stored.CheckStored(records, DivergencePhase.Read);
        UInt128 total = 0;
        foreach (UInt128 sum in stored.Sums[..DigestTable.RecordBuckets])
        {
            total += sum;
        }

        return total == _copied + _staying;
    }

    private bool Moves(ReadOnlySpan<byte> key) => !SystemKeys.IsOfGroup(key) && slots.Contains(SlotHash.SlotOf(key));

    private void Add(Effect effect)
    {
        if (!Moves(effect.Key.Span))
        {
            _staying += effect.After.Hash - effect.Before.Hash;
            return;
        }

        byte[] key = effect.Key.ToArray();
        if (_keys.Add(key))
        {
            int bytes = Math.Clamp(key.Length + effect.After.Value.Length, LeastBytes, SlotReader.MaxBytes);
            _order.Enqueue(new CopiedRecord(key, effect.Before.Hash, bytes));
            _bytes += bytes;
            IsIncomplete = _order.Count > MaxKeys;
        }
    }
}

using System.Buffers.Binary;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Core.State;

/// <summary>
/// The digest of a group's state: the sum, modulo 2^128, of the hashes of its rows, for each bucket of slots and in total. A sum
/// does not depend on the order of the changes, so replicas with the same rows have the same digest. It is updated with every
/// change and written in the same batch.
/// </summary>
internal sealed class DigestTable(uint group)
{
    /// <summary>Number of buckets for records.</summary>
    public const int RecordBuckets = 1024;

    /// <summary>Bucket of all session rows.</summary>
    public const int SessionBucket = RecordBuckets;

    public const int ConfigurationBucket = RecordBuckets + 1;

    /// <summary>Number of all buckets.</summary>
    public const int Buckets = RecordBuckets + 2;

    private const int SlotsPerBucket = SlotHash.Slots / RecordBuckets;

    private readonly UInt128[] _sums = new UInt128[Buckets];
    private readonly bool[] _isChanged = new bool[Buckets];
    private readonly List<int> _changed = [];
    private UInt128 _total;

    public ReadOnlySpan<UInt128> Sums => _sums;

    public static int BucketOf(ReadOnlySpan<byte> key) => SlotHash.SlotOf(key) / SlotsPerBucket;

    /// <summary>Digest of the whole state, including these counters.</summary>
    public UInt128 Total(LogPosition applied, ulong revision, ulong clockMs) =>
        _total + RowHash.OfCounters(group, applied, revision, clockMs);

    /// <summary>Replaces the hash of a row; 0 stands for no row.</summary>
    public void Replace(int bucket, UInt128 before, UInt128 after)
    {
        UInt128 difference = after - before;
        _sums[bucket] += difference;
        _total += difference;
        if (!_isChanged[bucket])
        {
            _isChanged[bucket] = true;
            _changed.Add(bucket);
        }
    }

    /// <summary>
    /// Adds a row of a snapshot or of the engine. The hash of a record is computed from its bytes, not taken from the record.
    /// </summary>
    /// <returns>False if a record does not match its own hash.</returns>
    public bool Add(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (kind != RowKind.Record)
        {
            Replace(SessionBucket, default, RowHash.Of(group, kind, key, value));
            return true;
        }

        bool isWhole = value.Length >= StateRecord.HeaderSize;
        UInt128 hash = RowHash.Of(group, kind, key, isWhole ? value[StateRecord.HashSize..] : value);
        Replace(BucketOf(key), default, hash);
        return isWhole && new RowView(value).Hash == hash;
    }

    /// <summary>Hash of a configuration in the digest.</summary>
    public static UInt128 HashOf(uint group, Configuration configuration) =>
        RowHash.Of(group, RowKind.Configuration, default, ConfigurationCodec.Encode(configuration));

    public void SetConfiguration(Configuration configuration) =>
        Replace(ConfigurationBucket, _sums[ConfigurationBucket], HashOf(group, configuration));

    /// <summary>Loads the sums from the engine.</summary>
    public void Load(IStateReader engine, StateKeys keys)
    {
        using IStateCursor cursor = engine.Cursor(keys.Start(RowKind.Digest), keys.End(RowKind.Digest));
        while (cursor.Next())
        {
            ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
            int bucket = key.Length == sizeof(ushort) ? BinaryPrimitives.ReadUInt16BigEndian(key) : Buckets;
            if (bucket >= Buckets || cursor.Value.Length != 16)
            {
                throw GroupMeta.Damaged(keys.Group);
            }

            _sums[bucket] = BinaryPrimitives.ReadUInt128LittleEndian(cursor.Value);
            _total += _sums[bucket];
        }
    }

    /// <summary>
    /// Verifies that the loaded sums add up to the stored total, and that the stored configuration matches its digest.
    /// </summary>
    /// <exception cref="StateDivergenceException">They do not match.</exception>
    public void CheckStored(RecordStore store, DivergencePhase phase)
    {
        byte[] Read(RowKind kind) => store.Engine.Get(store.Keys.Fill(kind, default)) ?? throw GroupMeta.Damaged(group);
        (GroupMeta meta, byte[] configuration) = (GroupMeta.Decode(group, Read(RowKind.Meta)), Read(RowKind.Configuration));
        bool configurationIsSound = _sums[ConfigurationBucket] == RowHash.Of(group, RowKind.Configuration, default, configuration);
        if (!configurationIsSound || Total(meta.Applied, meta.Revision, meta.ClockMs) != meta.Digest)
        {
            throw new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.StoredDigest,
                    Phase = phase,
                    Group = group,
                    Entry = meta.Applied,
                    Message = configurationIsSound
                        ? $"The stored digest of group {group} at entry {meta.Applied.Index} is not the sum of the "
                            + "stored digests of its buckets."
                        : $"The stored configuration of group {group} is damaged: its digest does not match.",
                    Buckets = configurationIsSound ? [] : [new DivergentBucket(ConfigurationBucket)],
                }
            );
        }
    }

    /// <summary>Adds a row of a snapshot.</summary>
    /// <exception cref="SnapshotCorruptException">A record does not match its own hash.</exception>
    public void AddOfSnapshot(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (!Add(kind, key, value))
        {
            throw new SnapshotCorruptException($"A record in the snapshot of group {group} is damaged: its checksum does not match.");
        }
    }

    /// <summary>
    /// Verifies that the rows of a snapshot have the digest of the sender's state. This detects damage in transit and before.
    /// </summary>
    /// <exception cref="SnapshotCorruptException">The digests differ.</exception>
    public void CheckAgainst(SnapshotHeader header)
    {
        SetConfiguration(header.Configuration);
        UInt128 digest = Total(header.Meta.Applied, header.Meta.Revision, header.Meta.ClockMs);
        if (digest != header.Meta.Digest)
        {
            throw new SnapshotCorruptException(
                $"The rows of the snapshot of group {group} at entry {header.Meta.Applied.Index} have the digest "
                    + $"{digest:x32}, but the source state had {header.Meta.Digest:x32}."
            );
        }
    }

    /// <summary>Writes the changed sums to a batch; an empty bucket has no row.</summary>
    public void WriteTo(StateBatch batch, StateKeys keys)
    {
        Span<byte> key = stackalloc byte[sizeof(ushort)];
        Span<byte> sum = stackalloc byte[16];
        foreach (int bucket in _changed)
        {
            BinaryPrimitives.WriteUInt16BigEndian(key, (ushort)bucket);
            if (_sums[bucket] == UInt128.Zero)
            {
                batch.Delete(keys.Fill(RowKind.Digest, key));
                continue;
            }

            BinaryPrimitives.WriteUInt128LittleEndian(sum, _sums[bucket]);
            batch.Put(keys.Fill(RowKind.Digest, key), sum);
        }
    }

    /// <summary>Called when the batch is written.</summary>
    public void Committed()
    {
        foreach (int bucket in _changed)
        {
            _isChanged[bucket] = false;
        }

        _changed.Clear();
    }
}

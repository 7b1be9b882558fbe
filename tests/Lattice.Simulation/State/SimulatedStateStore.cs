using System.Buffers.Binary;
using Lattice.Core.Disk;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.State;

/// <summary>
/// The state engine's data on one machine's disk. Like RocksDB without its write-ahead log: a crash keeps some prefix of the
/// batches written since the last flush.
/// </summary>
internal sealed class SimulatedStateStore(SeededRandom random, PowerSwitch power, Coverage coverage)
{
    private readonly List<RowTree?> _unflushed = [];
    private RowTree? _durable;

    /// <summary>Rows as seen by the running process.</summary>
    public RowTree? Rows { get; private set; }

    public bool Full { get; set; }

    /// <summary>Probability that a flush fails for lack of free space while writes to memory succeed.</summary>
    public double FlushRefusal { get; set; }

    /// <summary>Probability that a read fails.</summary>
    public double ReadFailure { get; set; }

    /// <summary>Incremented by each crash and each opening; only the latest engine is valid.</summary>
    public int Life { get; private set; }

    /// <summary>Batches that a crash could lose.</summary>
    public int Unflushed => _unflushed.Count;

    /// <summary>Opens the store for a new process and invalidates the previous engine.</summary>
    public SimulatedStateEngine Open()
    {
        Life++;
        return new SimulatedStateEngine(this);
    }

    public void Crash()
    {
        Life++;
        int kept = random.Chance(0.3) ? 0 : random.Between(0, _unflushed.Count);
        if (kept < _unflushed.Count)
        {
            coverage.Count("state: batches lost by a crash", _unflushed.Count - kept);
        }

        _durable = kept == 0 ? _durable : _unflushed[kept - 1];
        Rows = _durable;
        _unflushed.Clear();
    }

    public void Wipe() => Restore(null);

    /// <summary>A backup of what is durable now.</summary>
    public RowTree? Image() => _durable;

    /// <summary>Replaces everything with a backup.</summary>
    public void Restore(RowTree? image)
    {
        Life++;
        _durable = Rows = image;
        _unflushed.Clear();
    }

    /// <summary>
    /// Flips a bit of a random row, in all copies. Returns a function that tells whether it is still there; null: there are no
    /// rows.
    /// </summary>
    public Func<bool>? FlipBit(SeededRandom chance)
    {
        if (PickRow(chance, _ => true) is not { } row)
        {
            return null;
        }

        byte[] flipped = [.. row.Value];
        int bit = chance.Next(flipped.Length * 8);
        flipped[bit / 8] ^= (byte)(1 << (bit % 8));
        Change(row, flipped);
        return () => ReferenceEquals(RowTree.Get(Rows, row.Key), flipped);
    }

    /// <summary>
    /// Removes a random record, in all copies. Returns a function that tells whether it is still missing; null: there are no
    /// records.
    /// </summary>
    public Func<bool>? LoseRecord(SeededRandom chance)
    {
        if (PickRow(chance, r => (RowKind)r.Key[StateKeys.PrefixSize - 1] == RowKind.Record) is not { } row)
        {
            return null;
        }

        Change(row, null);
        bool wasInState = IsOfPresentEpoch(row.Key);
        return () => wasInState && IsOfPresentEpoch(row.Key) && RowTree.Get(Rows, row.Key) is null;
    }

    /// <summary>The group's metadata row, which contains the applied index, as seen by the running process; null: there is none.</summary>
    public byte[]? MetaOf(uint group) =>
        RowTree.Get(Rows, StateKeys.Root(group)) is { } root
            ? RowTree.Get(Rows, StateKeys.Prefix(group, GroupMeta.DecodeRoot(group, root), RowKind.Meta))
            : null;

    /// <summary>Keeps only the metadata row of a batch whose other rows were lost. False: it is not newer than the current one.</summary>
    public bool KeepMetaAlone(uint group, byte[] meta)
    {
        if (MetaOf(group) is not { } own || GroupMeta.Decode(group, own).Applied.Index >= GroupMeta.Decode(group, meta).Applied.Index)
        {
            return false;
        }

        uint epoch = GroupMeta.DecodeRoot(group, RowTree.Get(Rows, StateKeys.Root(group))!);
        _durable = Rows = RowTree.Set(Rows, StateKeys.Prefix(group, epoch, RowKind.Meta), meta);
        _unflushed.Clear();
        return true;
    }

    /// <summary>The rows of other epochs wait for their deletion, or are of a snapshot that is not installed.</summary>
    private bool IsOfPresentEpoch(byte[] row)
    {
        uint group = BinaryPrimitives.ReadUInt32BigEndian(row);
        return RowTree.Get(Rows, StateKeys.Root(group)) is { } root && GroupMeta.DecodeRoot(group, root) == StateKeys.EpochOf(row);
    }

    private RowTree? PickRow(SeededRandom chance, Func<RowTree, bool> isWanted)
    {
        List<RowTree> rows = [];
        Collect(Rows);
        return rows.Count == 0 ? null : rows[chance.Next(rows.Count)];

        void Collect(RowTree? tree)
        {
            if (tree is not null)
            {
                Collect(tree.Left);
                if (tree.Value.Length > 0 && isWanted(tree))
                {
                    rows.Add(tree);
                }

                Collect(tree.Right);
            }
        }
    }

    /// <summary>Changes a row in every version that contains this same value.</summary>
    private void Change(RowTree row, byte[]? value)
    {
        Rows = Changed(Rows);
        _durable = Changed(_durable);
        for (int i = 0; i < _unflushed.Count; i++)
        {
            _unflushed[i] = Changed(_unflushed[i]);
        }

        RowTree? Changed(RowTree? tree)
        {
            if (!ReferenceEquals(RowTree.Get(tree, row.Key), row.Value))
            {
                return tree;
            }

            return value is null ? RowTree.Remove(tree, row.Key) : RowTree.Set(tree, row.Key, value);
        }
    }

    internal RowTree? Read()
    {
        if (ReadFailure > 0 && random.Chance(ReadFailure))
        {
            coverage.Count("state: reads failed");
            throw new DiskFailedException("The state cannot be read: input/output error.");
        }

        return Rows;
    }

    internal void Write(RowTree? rows)
    {
        if (power.FailsNow())
        {
            PowerSwitch.Fail();
        }

        ThrowIf(Full);
        Rows = rows;
        _unflushed.Add(rows);
    }

    internal void Flush()
    {
        if (power.FailsNow())
        {
            PowerSwitch.Fail();
        }

        ThrowIf(Full || (FlushRefusal > 0 && random.Chance(FlushRefusal)));
        _durable = Rows;
        _unflushed.Clear();
    }

    private void ThrowIf(bool isFull)
    {
        if (isFull)
        {
            coverage.Count("state: refused, full");
            throw new DiskFullException("The volume of the state is full.");
        }
    }
}

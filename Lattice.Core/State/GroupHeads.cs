using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>The part of the <see cref="HeadTable"/> that belongs to one epoch of a group. Used by the group's loop.</summary>
internal sealed class GroupHeads(HeadTable table, uint scope)
{
    /// <summary>Lattice's own records have none, because commands and indexes need their values.</summary>
    public static bool Covers(ReadOnlySpan<byte> key) => !key.IsEmpty && !SystemKeys.IsSystem(key);

    /// <summary>Returns the committed record without its value; no record if the table does not know it.</summary>
    /// <exception cref="StateDivergenceException">Its head is damaged.</exception>
    public StateRecord Find(ReadOnlySpan<byte> key)
    {
        if (!Covers(key))
        {
            return default;
        }

        HeadKey hashed = table.KeyOf(scope, key);
        return table.ShardOf(hashed).TryGet(hashed, out RecordHead head) ? head.ToRecord() : default;
    }

    /// <summary>Called after a record was written to the engine, deleted in it, or read from it.</summary>
    public void Set(ReadOnlySpan<byte> key, StateRecord committed)
    {
        if (!Covers(key))
        {
            return;
        }

        HeadKey hashed = table.KeyOf(scope, key);
        if (committed.Exists)
        {
            table.ShardOf(hashed).Put(new RecordHead(hashed, committed.Row.Span, committed.ValueLength));
        }
        else
        {
            table.ShardOf(hashed).Remove(hashed);
        }
    }

    /// <summary>Call it before the snapshot is opened whose rows are to fill the table.</summary>
    /// <param name="runInLoop">Runs an action in the group's loop.</param>
    public HeadFiller BeginFill(Action<Action> runInLoop) => new(table, scope, table.BeginGeneration(), runInLoop);
}

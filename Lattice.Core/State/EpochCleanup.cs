using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Deletes the rows of a snapshot installation that was interrupted when the node stopped. Runs before the group continues, so
/// that an epoch never begins with old rows.
/// </summary>
internal static class EpochCleanup
{
    /// <summary>Deletes the rows of all epochs of a group except the one in use; null if none is.</summary>
    public static void DropAllBut(IStateEngine engine, uint group, uint? epoch)
    {
        byte[] end = group == uint.MaxValue ? [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF] : StateKeys.EpochStart(group + 1, 0);
        DropIfAny(engine, StateKeys.EpochStart(group, epoch is { } counts ? counts + 1 : 1), end);
        if (epoch is > 1)
        {
            DropIfAny(engine, StateKeys.EpochStart(group, 1), StateKeys.EpochStart(group, epoch.Value));
        }
    }

    /// <summary>Deletes all rows of a group.</summary>
    public static void DropGroup(IStateEngine engine, uint group) =>
        DropIfAny(engine, StateKeys.EpochStart(group, 0), StateKeys.EpochStart(group + 1, 0));

    // Checks for rows first: a range tombstone slows readers down until compaction removes it, and the range is almost always
    // empty.
    private static void DropIfAny(IStateEngine engine, byte[] from, byte[] to)
    {
        using (IStateCursor cursor = engine.Cursor(from, to))
        {
            if (!cursor.Next())
            {
                return;
            }
        }

        using StateBatch batch = engine.CreateBatch();
        batch.DeleteRange(from, to);
        engine.Write(batch);
    }
}

using Lattice.Core.Catalog;
using Lattice.Grains.Requests;

namespace Lattice.Node.Operations;

/// <summary>Estimates how far a move of slots has come, from the sizes of both groups.</summary>
internal sealed class MoveProgress(SlotMoveOrder move, SystemCatalog before)
{
    private readonly int[] _slots = before.CountSlots();
    private long? _targetBytesBefore;
    private long _sourceBytes;

    public string Detail => $"moving slots from group {move.From} to group {move.To}";

    public void Report(StepProgress progress, IReadOnlyList<GroupObservation> groups)
    {
        // The source shrinks at the end.
        _sourceBytes = Math.Max(_sourceBytes, BytesOf(move.From));
        _targetBytesBefore ??= _slots[move.To] == 0 ? 0 : BytesOf(move.To);
        double share = Math.Min(1, (double)Enumerable.Range(0, SlotHash.Slots).Count(move.Contains) / Math.Max(1, _slots[move.From]));
        long totalMiB = (long)(_sourceBytes * share) >> 20;
        long copiedMiB = Math.Clamp((BytesOf(move.To) - _targetBytesBefore.Value) >> 20, 0, totalMiB);
        progress.Report(totalMiB == 0 ? Detail : $"MiB (estimated); {Detail}", copiedMiB, totalMiB);

        long BytesOf(uint group) => groups.Where(observed => observed.Group == group).Sum(observed => observed.Bytes);
    }
}

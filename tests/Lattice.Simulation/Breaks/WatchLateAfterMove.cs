using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Simulation.Breaks;

/// <summary>A watch follows its slots to another group, but skips the first changes there.</summary>
internal sealed class WatchLateAfterMove : DeliberateBreak
{
    public override Outcome RewriteAnswer(Replica replica, ReadOnlyMemory<byte> query, Outcome outcome)
    {
        if (
            outcome.Kind != OutcomeKind.Done
            || !ChangeQuery.Is(query.Span)
            || QueryBatchParts.RefusalOf(outcome.Result) != RefusalReason.None
        )
        {
            return outcome;
        }

        ChangePage page = ChangePage.Decode(outcome.Result);
        page = page with { Changes = [.. page.Changes.Select(found => (found.Position, Delay(found.Change)))] };
        return outcome with { Result = page.Encode(QueryBatch.AppliedIndexOf(outcome.Result)) };
    }

    private static StoredChange Delay(StoredChange change) =>
        change.Kind == StoredChangeKind.Moved ? change with { Revision = change.Revision + 50 } : change;
}

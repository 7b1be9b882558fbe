using System.IO.Hashing;
using Lattice.Core.Replication;
using Lattice.Simulation.Clients;

namespace Lattice.Simulation.Breaks;

/// <summary>Both sides serve a slot: its former owner repeats its last answer to a query, instead of rejecting it.</summary>
internal sealed class ServeAfterMove : DeliberateBreak
{
    private readonly Dictionary<(uint Group, ulong Query), Outcome> _answers = [];

    public override Outcome RewriteAnswer(Replica replica, ReadOnlyMemory<byte> query, Outcome outcome)
    {
        if (outcome.Kind != OutcomeKind.Done)
        {
            return outcome;
        }

        (uint, ulong) key = (replica.Group, XxHash3.HashToUInt64(query.Span));
        return WireFormat.IsRejectedQuery(outcome.Result.Span) ? _answers.GetValueOrDefault(key, outcome) : _answers[key] = outcome;
    }
}

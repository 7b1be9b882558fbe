using System.Collections.Concurrent;
using CsCheck;
using Lattice.Grains.Requests;

namespace Lattice.Core.Tests.Verification;

/// <summary>State machine and reference model share no code except for encodings, and must agree on every result.</summary>
public class ReferenceModelTests
{
    private const int Histories = 4_000;

    [Fact]
    public void State_machine_and_reference_model_agree_on_every_history()
    {
        var seen = new ConcurrentDictionary<string, int>(StringComparer.Ordinal);
        HistoryGenerator.AnyHistory.Sample(
            history =>
            {
                using var player = new HistoryPlayer(history);
                player.Play();
                foreach (string what in player.Seen)
                {
                    seen.AddOrUpdate(what, 1, (_, n) => n + 1);
                }
            },
            iter: Histories,
            threads: 2
        );

        // Checks that the histories used every feature. Only a client looks at indexes.
        string[] expected =
        [
            .. Enum.GetValues<RefusalReason>().Except([RefusalReason.None, RefusalReason.IndexedState]).Select(c => $"refused: {c}"),
            .. Enum.GetValues<Around>().Select(a => $"around: {a}"),
            "Done",
            "ConditionFailed",
            "effect: put",
            "effect: put, was there",
            "effect: deleted, was there",
            "effect: expired, was there",
            "effect: large value not read",
            "sessions",
            "a session was forgotten",
            "a commit had to wait",
            "a slot table",
            "an imported record",
            "Intent: put",
            "Intent: deleted",
            "Changes: put",
            "a decision",
        ];
        Assert.All(expected, what =>
            Assert.True(seen.GetValueOrDefault(what) >= Histories / 100, $"{what}: {seen.GetValueOrDefault(what)} times")
        );
    }
}

using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Tests.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Tests.Verification;

public sealed class MassExpiryTests
{
    private const int Records = 20_000;

    [Fact]
    public void Records_that_expire_together_are_removed_once_in_any_batch_of_entries()
    {
        using var f = new StateFixture();
        for (int i = 0; i < Records; )
        {
            var batch = new WriteBatchBuilder();
            for (int end = i + 5_000; i < end; i++)
            {
                batch.Command().Put(StateFixture.B($"{i:x}"), "x"u8, 1);
            }

            f.WriteRaw(batch.Build());
        }

        f.Time += 10_000;
        var verifier = new ExecutionVerifier(f.Machine);
        int removed = 0;
        List<Entry> entries =
        [
            .. Enumerable.Range(1, (Records / f.Limits.MaxExpiriesPerEntry) + 1).Select(i => f.EntryAt(f.Machine.Applied.Index + (ulong)i)),
        ];
        while (entries.Count > 0)
        {
            ExecutedEntries executed = f.Machine.Execute(entries);
            verifier.Check([.. entries.Take(executed.Entries.Count)], executed);
            removed += executed.Effects.Count;
            f.Machine.Commit(executed);
            verifier.Committed();
            entries.RemoveRange(0, executed.Entries.Count);
        }

        Assert.Equal(Records, removed);
        Assert.Empty(f.Scan("", "").Records);
    }
}

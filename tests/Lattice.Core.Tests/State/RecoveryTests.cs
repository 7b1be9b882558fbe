using Lattice.Core.Consensus;
using Lattice.Core.Upgrade;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

/// <summary>
/// A group continues from a backup or after a forced recovery. Revisions and sessions of the abandoned history must not be
/// reused.
/// </summary>
public class RecoveryTests
{
    private const ulong Now = 1_800_000_000_000_000;

    [Fact]
    public void A_recovered_group_continues_above_every_revision_that_may_have_been_assigned()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        Recover(f, Now);
        Assert.Equal(Now + 1, f.Put("a", "2").Revision);
    }

    [Fact]
    public void Restoring_a_backup_twice_with_a_slow_clock_assigns_no_revision_twice()
    {
        ulong[] firsts =
        [
            .. new[] { Now - 5_000_000, Now - 4_000_000 }.Select(time =>
            {
                using var f = new StateFixture();
                Recover(f, Now);
                f.Put("a", "in the backup");
                Recover(f, time);
                return f.Put("a", "after the restore").Revision;
            }),
        ];
        Assert.True(firsts.Min() > Now + 1_000_000_000 && firsts.Max() < 1UL << 53, $"{string.Join(", ", firsts)}");
        Assert.True(firsts.Max() - firsts.Min() >= uint.MaxValue, "a billion writes may lie between them");
    }

    [Fact]
    public void A_recovery_without_a_time_keeps_the_revision()
    {
        using var f = new StateFixture();
        f.Put("a", "1");
        Recover(f, 0);
        Assert.Equal(2UL, f.Put("a", "2").Revision);
    }

    [Theory]
    [InlineData(FeatureLevels.First, RefusalReason.None)]
    [InlineData(2, RefusalReason.SessionForgotten)]
    public void A_session_from_an_abandoned_history_is_refused(int level, RefusalReason expected)
    {
        using var f = new StateFixture();
        byte[] batch = new WriteBatchBuilder(WriteBatchBuilder.Session(began: 100, 7), 1).Command(1).Put(B("a"), B("late")).Build();
        var entry = new Entry(f.Machine.Applied.Index + 1, 1, EntryKind.Command, EntryPayload.Encode(f.Time, [batch], level));
        Assert.Equal(expected, WriteBatch.DecodeResults(f.Machine.Apply([entry])[0].BatchResults[0])[0].Reason);
    }

    private static void Recover(StateFixture f, ulong timeUs) =>
        f.Machine.Apply([
            new Entry(
                f.Machine.Applied.Index + 1,
                1,
                EntryKind.Configuration,
                ConfigurationCodec.Encode(new Configuration { ClusterId = 1, Voters = [1] }, takesEffectWhenAppended: true, timeUs)
            ),
        ]);
}

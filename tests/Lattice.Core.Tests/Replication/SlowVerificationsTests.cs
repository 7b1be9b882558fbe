using Lattice.Core.Monitoring;

namespace Lattice.Core.Tests.Replication;

public sealed class SlowVerificationsTests
{
    [Theory]
    [InlineData(10, 0)]
    [InlineData(1, 5)]
    public void Only_a_minute_of_mostly_slow_batches_is_reported(int batchesPerSlowOne, int warnings)
    {
        var time = new ManualTime();
        var verifications = new SlowVerifications(time);

        int reported = Enumerable
            .Range(0, 300)
            .Count(second =>
            {
                time.Pass(TimeSpan.FromSeconds(1));
                return verifications.Add(TimeSpan.FromMilliseconds(second % batchesPerSlowOne == 0 ? 50 : 0.1)) is not null;
            });

        Assert.Equal(warnings, reported);
    }
}

namespace Lattice.Client.Tests;

public sealed class UpdateExpiryTests
{
    private readonly DriftingTime _time = new();
    private readonly LatticeValues<int> _visits;

    public UpdateExpiryTests() => _visits = new LatticeValues<int>(new InMemoryLatticeClient(_time), "visits/");

    [Fact]
    public async Task Many_updates_do_not_move_the_expiry()
    {
        await _visits.PutAsync("ada", 0, TimeSpan.FromHours(1));
        DateTimeOffset end = (await _visits.GetAsync("ada"))!.ExpiresAt!.Value;

        for (int i = 0; i < 2000; i++)
        {
            await _visits.UpdateAsync("ada", visits => visits + 1);
        }

        LatticeValue<int> updated = (await _visits.GetAsync("ada"))!;
        Assert.Equal(2000, updated.Value);
        Assert.Equal(end, updated.ExpiresAt.GetValueOrDefault(), TimeSpan.FromMilliseconds(600));
    }

    [Fact]
    public async Task A_time_to_live_replaces_the_expiry()
    {
        await _visits.PutAsync("ada", 0, TimeSpan.FromHours(1));

        await _visits.UpdateAsync("ada", visits => visits + 1, TimeSpan.MaxValue);
        await _visits.UpdateAsync("ada", visits => visits + 1);

        Assert.Null((await _visits.GetAsync("ada"))!.ExpiresAt);
    }

    /// <summary>Each reading takes a millisecond, so a write is executed later than it was sent.</summary>
    private sealed class DriftingTime : TimeProvider
    {
        private long _ticks = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).UtcTicks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Add(ref _ticks, TimeSpan.TicksPerMillisecond);

        public override DateTimeOffset GetUtcNow() => new(GetTimestamp(), TimeSpan.Zero);
    }
}

using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class ObjectStoreTests
{
    [Fact]
    public async Task A_lost_reply_to_an_upload_and_a_cut_download_are_repeated()
    {
        using var folder = new TestFolder();
        using var target = new BreakingTarget(new DirectoryTarget(folder.Path));
        var store = new ObjectStore(target, TimeProvider.System, default);
        var failures = new List<IOException>();

        Assert.True(await store.UploadAsync("object", new byte[] { 7 }, failures.Add));

        Assert.Single(failures);
        Assert.Equal([7], await store.FindAsync("object"));
        Assert.Equal(["create", "read"], target.Broken);
    }

    [Fact]
    public async Task A_request_that_hangs_is_repeated_after_five_seconds()
    {
        using var target = new SlowTarget(seconds: [1_000, 0]);

        Assert.True(await new ObjectStore(target, target, default).CreateAsync("object", new byte[] { 7 }));

        Assert.Equal([5, 0], target.Waited);
    }

    [Fact]
    public async Task On_a_slow_link_only_the_first_large_object_is_repeated()
    {
        using var target = new SlowTarget(seconds: [50, 50, 50, 50]);
        var store = new ObjectStore(target, target, default);

        Assert.NotNull(await store.FindAsync("parts/1"));
        Assert.NotNull(await store.FindAsync("parts/2"));

        Assert.Equal([5, 20, 50, 50], target.Waited);
    }

    [Fact]
    public async Task A_target_that_never_answers_fails_the_request()
    {
        using var target = new SlowTarget(seconds: [1_000, 1_000, 1_000]);

        await Assert.ThrowsAsync<IOException>(() => new ObjectStore(target, target, default).ListAsync(""));

        Assert.Equal([5, 20, 60], target.Waited);
    }

    /// <summary>A target with a clock of its own, which passes at once until the answer or the request's deadline.</summary>
    /// <param name="seconds">What each answer takes.</param>
    private sealed class SlowTarget(int[] seconds) : TimeProvider, IArchiveTarget
    {
        private (int Seconds, Action Expire) _deadline;

        public List<int> Waited { get; } = [];

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Waited.Sum();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _deadline = ((int)dueTime.TotalSeconds, () => callback(state));
            return base.CreateTimer(callback, state, dueTime, period);
        }

        public Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation) =>
            Answer(true, cancellation);

        public Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) => Answer<byte[]?>([], cancellation);

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
            Answer<IReadOnlyList<string>>([], cancellation);

        public Task DeleteAsync(string name, CancellationToken cancellation) => Answer(true, cancellation);

        public void Dispose() { }

        private Task<T> Answer<T>(T answer, CancellationToken cancellation)
        {
            int needed = seconds[Waited.Count];
            Waited.Add(Math.Min(needed, _deadline.Seconds));
            if (needed > _deadline.Seconds)
            {
                _deadline.Expire();
            }

            cancellation.ThrowIfCancellationRequested();
            return Task.FromResult(answer);
        }
    }

    /// <summary>Executes each request, and loses the reply to the first one of each kind.</summary>
    private sealed class BreakingTarget(IArchiveTarget inner) : IArchiveTarget
    {
        public SortedSet<string> Broken { get; } = new(StringComparer.Ordinal);

        public async Task<bool> CreateAsync(string name, ArraySegment<byte> content, CancellationToken cancellation) =>
            Reply("create", await inner.CreateAsync(name, content, cancellation));

        public async Task<byte[]?> ReadAsync(string name, CancellationToken cancellation) =>
            Reply("read", await inner.ReadAsync(name, cancellation));

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
            inner.ListAsync(folder, cancellation);

        public Task DeleteAsync(string name, CancellationToken cancellation) => inner.DeleteAsync(name, cancellation);

        public void Dispose() => inner.Dispose();

        private T Reply<T>(string kind, T result) => Broken.Add(kind) ? throw new IOException("The connection broke.") : result;
    }
}

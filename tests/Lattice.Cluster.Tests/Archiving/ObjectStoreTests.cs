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

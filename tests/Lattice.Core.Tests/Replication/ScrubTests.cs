using System.Diagnostics;
using Lattice.Core.Disk;

namespace Lattice.Core.Tests.Replication;

/// <summary>The scrub must report only real corruption, because the node stops when it does.</summary>
public sealed class ScrubTests : IAsyncLifetime, IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly NoDescriptorsDisk _disk = new();
    private readonly SingleHost _node;

    public ScrubTests() => _node = new SingleHost { Disk = _disk };

    public Task InitializeAsync() => _node.StartAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public void A_scrub_without_free_file_descriptors_is_restarted_later()
    {
        _node.Host.Administration.WriteSnapshot(_ => { });
        _disk.IsPoor = true;
        long round = _node.Host.Administration.DemandScrub();
        Await(() => _disk.Refused > 0);
        _disk.IsPoor = false;

        Await(() => _node.Host.Scrub.Completed >= round || _node.Host.Fatal.IsCompleted);
        Assert.False(_node.Host.Fatal.IsCompleted);
    }

    [Fact]
    public void A_damaged_latest_snap_copied_by_an_operator_does_not_stop_the_node()
    {
        _node.Host.Administration.WriteSnapshot(_ => { });
        string latest = _node.Folder.File("snapshots/latest.snap");
        File.Delete(latest);
        File.WriteAllText(latest, "half of a snapshot");

        long round = _node.Host.Administration.DemandScrub();
        Await(() => _node.Host.Scrub.Completed >= round || _node.Host.Fatal.IsCompleted);
        Assert.False(_node.Host.Fatal.IsCompleted);
    }

    // On Windows, latest.snap is a copy and no hard link.
    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void A_snapshot_that_is_being_copied_over_latest_snap_does_not_stop_the_node()
    {
        _node.Host.Administration.WriteSnapshot(_ => { });
        string latest = _node.Folder.File("snapshots/latest.snap");
        byte[] whole = File.ReadAllBytes(latest);

        // Like cp, overwrites the file in place, which also changes the hard link with the snapshot's own name.
        using FileStream copy = File.Open(latest, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite);
        copy.Write(whole.AsSpan(0, whole.Length / 2));
        copy.Flush();
        long round = _node.Host.Administration.DemandScrub();
        Await(() => _node.Host.Scrub.Part == "snapshot files");
        copy.Write(whole.AsSpan(whole.Length / 2));
        copy.Flush();

        Await(() => _node.Host.Scrub.Completed >= round || _node.Host.Fatal.IsCompleted);
        Assert.False(_node.Host.Fatal.IsCompleted);
    }

    private static void Await(Func<bool> condition)
    {
        long began = Stopwatch.GetTimestamp();
        while (!condition())
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < Timeout, "It does not come to be so.");
            Thread.Sleep(10);
        }
    }

    /// <summary>Rejects opening files for reading, as if no file descriptor were left.</summary>
    private sealed class NoDescriptorsDisk : IDisk
    {
        // EMFILE.
        private const int TooManyOpenFiles = 24;

        private readonly PhysicalDisk _inner = new();
        private int _refused;

        public volatile bool IsPoor;

        public int Refused => Volatile.Read(ref _refused);

        public IDirectories Directories => _inner.Directories;

        public void CreateDirectory(string path) => _inner.CreateDirectory(path);

        public IReadOnlyList<string> List(string directory) => _inner.List(directory);

        public bool Exists(string path) => _inner.Exists(path);

        public IDiskFile Open(string path, DiskFileMode mode)
        {
            if (IsPoor && mode == DiskFileMode.Read)
            {
                Interlocked.Increment(ref _refused);
                PhysicalFile.Guard(path, () => throw new IOException("Too many open files", TooManyOpenFiles));
            }

            return _inner.Open(path, mode);
        }

        public void Rename(string from, string to) => _inner.Rename(from, to);

        public void Link(string existing, string name) => _inner.Link(existing, name);

        public void Delete(string path) => _inner.Delete(path);

        public void SyncDirectory(string directory) => _inner.SyncDirectory(directory);

        public long FreeBytes(string path) => _inner.FreeBytes(path);

        public long TotalBytes(string path) => _inner.TotalBytes(path);
    }
}

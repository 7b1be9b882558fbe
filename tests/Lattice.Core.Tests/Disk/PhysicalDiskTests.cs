using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Log;
using Lattice.Core.Tests.Log;

namespace Lattice.Core.Tests.Disk;

public sealed class PhysicalDiskTests : IDisposable
{
    private readonly TestFolder _directory = new();
    private readonly PhysicalDisk _disk = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Preallocation_fills_a_file_with_zeros_and_keeps_its_content()
    {
        using IDiskFile file = _disk.Open(_directory.File("a"), DiskFileMode.Create);
        file.Write(0, "hello"u8);
        file.Preallocate(3_000_000);
        file.Sync();
        Assert.Equal(3_000_000, file.Length);
        byte[] content = new byte[3_000_001];
        Assert.Equal(3_000_000, file.Read(0, content));
        Assert.True(content.AsSpan(0, 5).SequenceEqual("hello"u8));
        Assert.Equal(-1, content.AsSpan(5).IndexOfAnyExcept((byte)0));
        file.Preallocate(10);
        Assert.Equal(3_000_000, file.Length);
        file.Truncate(3);
        Assert.Equal(3, file.Read(0, content));
        Assert.Equal(0, file.Read(3, content));
    }

    [Fact]
    public void Appends_of_any_size_give_the_same_file_as_one_write()
    {
        const int Length = 5_000_000;
        var random = new Random(1);
        byte[] expected = new byte[Length];
        byte[] content = new byte[Length];
        IDiskFile file = _disk.Open(_directory.File("a"), DiskFileMode.Create);
        file.Preallocate(Length);
        int end = 0;
        for (int i = 0; end < Length; i++)
        {
            int most = i % 10 == 0 ? 1_500_000 : 9_000;
            Span<byte> piece = expected.AsSpan(end, Math.Min(random.Next(1, most), Length - end));
            random.NextBytes(piece);
            file.Append(end, piece);
            end += piece.Length;
            if (i % 25 == 0)
            {
                // Another process continues the file.
                file.Sync();
                file.Dispose();
                file = _disk.Open(_directory.File("a"), DiskFileMode.ReadWrite);
            }

            Assert.Equal(Length, file.Read(0, content));
            Assert.True(expected.AsSpan().SequenceEqual(content), $"differs after {end} bytes");
        }

        file.Dispose();
    }

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void Data_dropped_from_the_page_cache_is_read_from_the_disk()
    {
        // Not in the temporary folder, which may be in memory.
        using var folder = new TestFolder(below: AppContext.BaseDirectory);
        byte[] content = new byte[8 << 20];
        using IDiskFile file = _disk.Open(folder.File("a"), DiskFileMode.Create);
        file.Write(0, content);
        file.Sync();
        long before = ReadFromDisks();
        file.DropPageCache();
        Assert.Equal(content.Length, file.Read(0, content));
        Assert.True(ReadFromDisks() - before >= content.Length);

        static long ReadFromDisks() =>
            long.Parse(
                File.ReadLines("/proc/thread-self/io").First(l => l.StartsWith("read_bytes: ", StringComparison.Ordinal))[
                    "read_bytes: ".Length..
                ],
                System.Globalization.CultureInfo.InvariantCulture
            );
    }

    [Fact]
    public void An_append_keeps_bytes_that_were_overwritten_before_it()
    {
        using IDiskFile file = _disk.Open(_directory.File("a"), DiskFileMode.Create);
        file.Preallocate(8192);
        file.Append(0, "first"u8);
        file.Write(0, "other"u8);
        file.Append(5, " and more"u8);

        byte[] content = new byte[14];
        file.Read(0, content);
        Assert.Equal("other and more"u8, content);
    }

    [Fact]
    public void Files_are_created_listed_renamed_and_deleted()
    {
        string deep = Path.Combine(_directory.Path, "x", "y");
        Assert.Empty(_disk.List(deep));
        _disk.CreateDirectory(deep);
        _disk.CreateDirectory(deep);
        _disk.Open(Path.Combine(deep, "b"), DiskFileMode.Create).Dispose();
        _disk.Open(Path.Combine(deep, "Z"), DiskFileMode.Create).Dispose();
        _disk.Open(Path.Combine(deep, "a"), DiskFileMode.Create).Dispose();
        Assert.Equal(["Z", "a", "b"], _disk.List(deep));
        Assert.Throws<IOException>(() => _disk.Open(Path.Combine(deep, "a"), DiskFileMode.Create));
        Assert.Throws<FileNotFoundException>(() => _disk.Open(Path.Combine(deep, "c"), DiskFileMode.Read));
        _disk.Rename(Path.Combine(deep, "a"), Path.Combine(deep, "b"));
        _disk.Delete(Path.Combine(deep, "Z"));
        _disk.Delete(Path.Combine(deep, "Z"));
        _disk.SyncDirectory(deep);
        Assert.Equal(["b"], _disk.List(deep));
        Assert.True(_disk.Exists(Path.Combine(deep, "b")));
        Assert.True(_disk.FreeBytes(deep) > 0);
    }

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void A_full_device_is_distinguished_from_other_failures()
    {
        using IDiskFile full = _disk.Open("/dev/full", DiskFileMode.ReadWrite);
        DiskFullException e = Assert.Throws<DiskFullException>(() => full.Write(0, "x"u8));
        Assert.Contains("/dev/full", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_on_a_real_disk_survives_the_death_of_its_process()
    {
        var options = new LogOptions { SegmentBytes = 64 << 10, NewLogId = 1 };
        string path = Path.Combine(_directory.Path, "wal");
        using (WriteAheadLog log = WriteAheadLog.Open(_disk, path, options))
        {
            for (ulong i = 1; i <= 500; i++)
            {
                log.Group(1).Append([LogFixture.Entry(i, 1, 400)], new HardState(1, 1, i - 1));
                if (i % 20 == 0)
                {
                    log.Flush();
                }
            }

            log.Group(1).Compact(400);
            log.Flush();
            Assert.True(log.RemoveObsoleteSegments() > 0);
        }

        using (WriteAheadLog log = WriteAheadLog.Open(_disk, path, options))
        {
            LogFixture.AssertEntries(Enumerable.Range(401, 100).Select(i => LogFixture.Entry((ulong)i, 1, 400)), log.Group(1));
        }
    }
}

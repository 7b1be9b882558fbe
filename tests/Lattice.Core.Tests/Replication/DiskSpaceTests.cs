using Lattice.Core.Groups;
using Lattice.Core.Maintenance;
using Lattice.Core.Startup;
using Lattice.Core.Tests.State;

namespace Lattice.Core.Tests.Replication;

public sealed class DiskSpaceTests : IDisposable
{
    private const long Reserve = 256 << 20;

    private readonly FolderDisk _disk = new();
    private readonly TestFolder _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_disk_counts_as_full_below_the_reserve_until_free_space_exceeds_it_by_a_sixteenth()
    {
        var space = new DiskSpace(_disk, _directory.Path, Reserve);
        Assert.Equal((false, false, true), (IsShort(space, long.MaxValue), IsShort(space, Reserve), IsShort(space, Reserve - 1)));
        Assert.Equal(
            (true, true, false),
            (IsShort(space, Reserve), IsShort(space, Reserve + (Reserve / 16) - 1), IsShort(space, Reserve + (Reserve / 16)))
        );
    }

    [Fact]
    public void Without_a_reserve_the_disk_can_be_used_to_the_last_byte() =>
        Assert.False(IsShort(new DiskSpace(_disk, _directory.Path, 0), 0));

    [Theory]
    [InlineData(100, 20, 0.8)]
    [InlineData(100, 100, 0)]
    [InlineData(100, 0, 1)]
    [InlineData(0, 0, 0)]
    public void Used_space_is_reported_as_a_share_of_the_volume(long total, long free, double used) =>
        Assert.Equal(used, new VolumeSpace(_directory.Path, free, total, Reserve, IsShort: false).UsedRatio, 6);

    [Fact]
    public void The_ballast_file_is_created_with_plenty_of_space_and_deleted_when_space_is_needed()
    {
        var options = new NodeCoreOptions
        {
            DataDirectory = _directory.Path,
            Node = 1,
            Peers = [1],
            ReserveBytes = 1 << 20,
        };
        var ballast = new BallastFile(_disk, options);
        string file = Path.Combine(_directory.Path, "reserve");
        ballast.Fill(new VolumeSpace(_directory.Path, 2 << 20, 100 << 20, 1 << 20, IsShort: false));
        Assert.False(File.Exists(file));
        ballast.Fill(new VolumeSpace(_directory.Path, 50 << 20, 100 << 20, 1 << 20, IsShort: false));
        Assert.Equal(1 << 19, new FileInfo(file).Length);

        _disk.Room = 1 << 10;
        ballast.DeleteIfNeeded();
        Assert.False(File.Exists(file));
    }

    private bool IsShort(DiskSpace space, long free)
    {
        _disk.Room = free;
        space.Look();
        return space.IsShort;
    }
}

using Lattice.Core.Disk;
using Lattice.Node.Status;

namespace Lattice.Cluster.Tests.Grains;

public sealed class DirectorySizeTests
{
    [Fact]
    public void The_size_of_a_directory_is_cached()
    {
        using var folder = new TestFolder();
        var time = new ManualTime();
        File.WriteAllBytes(folder.File("a"), new byte[10]);
        var size = new DirectorySize(new PhysicalDisk(), folder.Path, time);
        Assert.Equal(10, size.Bytes);

        File.WriteAllBytes(folder.File("b"), new byte[5]);
        Assert.Equal(10, size.Bytes);

        time.Now += TimeSpan.FromSeconds(10);
        Assert.Equal(15, size.Bytes);
    }
}

using System.Runtime.Versioning;
using Lattice.Core.Disk;
using Lattice.Core.Storage;

namespace Lattice.Core.Tests.Disk;

[Full(Part.Linux)]
[Promise]
[SupportedOSPlatform("linux")]
public sealed class OtherUsersTests : IDisposable
{
    private const UnixFileMode Open = OtherUsers.ClosedDirectory | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private readonly TestFolder _folder = new();
    private readonly PhysicalDisk _disk = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_new_file_and_a_new_state_are_closed_in_an_open_directory()
    {
        string data = CreateOpen("node-1");

        _disk.ReplaceText(Path.Combine(data, "report"), "a key");
        RocksDbEngine.Open(Path.Combine(data, "state"), new RocksDbOptions()).Dispose();

        Assert.All(Directory.GetFileSystemEntries(data), path =>
            Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(path) & OtherUsers.All)
        );
    }

    [Fact]
    public void The_lock_closes_records_that_were_left_open_and_nothing_else()
    {
        string[] others = [CreateOpen("node-1"), CreateOpen("node-1/uploads"), CreateOpen("node-2.before-restore-1"), CreateOpen("linked")];
        string[] records = [CreateOpen("node-1/state"), CreateOpen("node-1/before-restore-1"), CreateOpen("node-1.before-restore-1")];
        Directory.CreateSymbolicLink(_folder.File("node-1", "snapshots"), _folder.File("linked"));

        _disk.Directories.Lock(_folder.File("node-1")).Dispose();

        Assert.All(records, path => Assert.Equal(OtherUsers.ClosedDirectory, File.GetUnixFileMode(path)));
        Assert.All(others, path => Assert.Equal(Open, File.GetUnixFileMode(path)));
    }

    private string CreateOpen(string name)
    {
        string path = Directory.CreateDirectory(_folder.File(name)).FullName;
        File.SetUnixFileMode(path, Open);
        return path;
    }
}

using Lattice.Archive.Targets;

namespace Lattice.Cluster.Tests.Archiving;

/// <summary>A model of a client of NFS: a name that another machine has created appears only when its directory is opened.</summary>
public sealed class DirectoryTargetTests : IDisposable
{
    private readonly TestFolder _server = new();
    private readonly TestFolder _cache = new();
    private readonly DirectoryTarget _target;

    public DirectoryTargetTests()
    {
        _target = new DirectoryTarget(_cache.Path) { OpenFolder = Refresh };
        Directory.CreateDirectory(_server.File("1/log"));
        File.WriteAllBytes(_server.File("1/log/7"), [7]);
    }

    public void Dispose()
    {
        _target.Dispose();
        _cache.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task An_object_of_another_machine_is_read_at_once() =>
        Assert.Equal(7, Assert.Single(await _target.ReadAsync("1/log/7", default) ?? []));

    [Fact]
    public async Task The_directories_above_a_folder_are_opened_before_it_is_listed()
    {
        await _target.ListAsync("1/log", default);

        Assert.True(Directory.Exists(_cache.File("1/log")));
    }

    [Fact]
    public async Task An_object_in_a_missing_folder_is_absent() => Assert.Null(await _target.ReadAsync("2/log/7", default));

    private void Refresh(string cached)
    {
        var folder = new DirectoryInfo(Path.Combine(_server.Path, Path.GetRelativePath(_cache.Path, cached)));
        foreach (FileSystemInfo entry in folder.EnumerateFileSystemInfos())
        {
            string path = Path.Combine(cached, entry.Name);
            if (entry is FileInfo file)
            {
                file.CopyTo(path, overwrite: true);
            }
            else
            {
                Directory.CreateDirectory(path);
            }
        }
    }
}

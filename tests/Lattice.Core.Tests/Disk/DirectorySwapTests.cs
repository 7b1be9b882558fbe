using Lattice.Core.Disk;

namespace Lattice.Core.Tests.Disk;

/// <summary>Swapping two directories loses no data, whichever method is used.</summary>
public sealed class DirectorySwapTests : IDisposable
{
    private readonly TestFolder _root = new();

    private string Prepared => _root.File("prepared");

    private string Target => _root.File("target");

    private string Aside => _root.File("aside");

    [Fact]
    public void The_prepared_directory_takes_the_name_and_the_old_one_is_kept_aside()
    {
        Make(Prepared, "new");
        Make(Target, "old");
        Assert.Equal(Aside, DirectorySwap.Replace(new PhysicalDirectories(), Prepared, Target, Aside));
        Assert.Equal(("new", "old", false), (ContentOf(Target), ContentOf(Aside), Directory.Exists(Prepared)));
    }

    [Fact]
    public void An_unused_name_is_taken()
    {
        Make(Prepared, "new");
        Assert.Null(DirectorySwap.Replace(new PhysicalDirectories(), Prepared, Target, Aside));
        Assert.Equal("new", ContentOf(Target));
    }

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void An_old_directory_that_cannot_be_moved_aside_stays_at_the_prepared_path()
    {
        Make(Prepared, "new");
        Make(Target, "old");
        Make(Aside, "somebody else's");
        Assert.Equal(Prepared, DirectorySwap.Replace(new PhysicalDirectories(), Prepared, Target, Aside));
        Assert.Equal(("new", "old", "somebody else's"), (ContentOf(Target), ContentOf(Prepared), ContentOf(Aside)));
    }

    public void Dispose() => _root.Dispose();

    private static void Make(string directory, string content)
    {
        Directory.CreateDirectory(directory);
        File.WriteAllText(Path.Combine(directory, "content"), content);
    }

    private static string ContentOf(string directory) => File.ReadAllText(Path.Combine(directory, "content"));
}

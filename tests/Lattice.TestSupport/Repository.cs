namespace Lattice.TestSupport;

public static class Repository
{
    public static string Root { get; } = Find();

    /// <summary>Returns the C# files below a folder, without those of builds. Their paths have slashes on every system.</summary>
    public static IEnumerable<string> SourcesIn(string folder) =>
        Directory
            .EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Select(file => file.Replace('\\', '/'))
            .Where(file => !file.Contains("/obj/", StringComparison.Ordinal) && !file.Contains("/bin/", StringComparison.Ordinal));

    private static string Find()
    {
        for (DirectoryInfo? directory = new(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
        {
            if (File.Exists(Path.Combine(directory.FullName, "Lattice.sln")))
            {
                return directory.FullName;
            }
        }

        throw new InvalidOperationException($"No Lattice.sln above {AppContext.BaseDirectory}: run the tests from within a checkout.");
    }
}

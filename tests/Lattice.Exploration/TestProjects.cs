namespace Lattice.Exploration;

/// <summary>Finds the projects beside the running one, which is in <c>tests/PROJECT/bin/CONFIGURATION/FRAMEWORK</c>.</summary>
internal static class TestProjects
{
    private static readonly string Own = Path.GetFullPath("../../..", AppContext.BaseDirectory);

    public static string FolderOf(string project) => Path.GetFullPath(Path.Combine("..", project), Own);

    public static string ProgramOf(string project) =>
        Path.Combine(FolderOf(project), Path.GetRelativePath(Own, AppContext.BaseDirectory), $"{project}.dll");
}

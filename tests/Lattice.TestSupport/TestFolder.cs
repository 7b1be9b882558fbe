namespace Lattice.TestSupport;

/// <summary>A temporary folder, deleted when disposed.</summary>
/// <param name="below">Its parent; by default the system's folder for temporary files.</param>
public sealed class TestFolder(string? below = null) : IDisposable
{
    public string Path { get; } =
        below is null
            ? Directory.CreateTempSubdirectory("lattice-test-").FullName
            : Directory.CreateDirectory(System.IO.Path.Combine(below, $"lattice-test-{Guid.NewGuid():N}")).FullName;

    public string File(params string[] parts) => System.IO.Path.Combine([Path, .. parts]);

    public void Dispose() => Directory.Delete(Path, recursive: true);
}

namespace Lattice.Bench;

/// <summary>A temporary folder for the data of the measured stores.</summary>
internal sealed class ScratchFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("lattice-bench-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}

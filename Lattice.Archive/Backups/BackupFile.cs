namespace Lattice.Archive.Backups;

/// <summary>The <c>.tar.gz</c> of a backup, wherever it is.</summary>
/// <param name="Name">Its address, for messages.</param>
/// <param name="Open">Returns a new stream from its first byte on.</param>
public sealed record BackupFile(string Name, Func<Stream> Open)
{
    public bool Exists { get; private init; } = true;

    public static BackupFile At(string path) => new(path, () => PrivateFile.OpenRead(path)) { Exists = File.Exists(path) };
}

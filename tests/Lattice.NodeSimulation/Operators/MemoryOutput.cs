using Lattice.Archive.Backups;

namespace Lattice.NodeSimulation.Operators;

/// <summary>The file of a backup, on a machine that never fails.</summary>
internal sealed class MemoryOutput : IBackupOutput
{
    private readonly MemoryStream _content = new();

    public Stream Content => _content;

    /// <summary>Wraps a snapshot file that no running cluster has delivered.</summary>
    public static BackupFile Pack(BackupManifest manifest, ReadOnlySpan<byte> snapshot)
    {
        using var output = new MemoryOutput();
        using var writer = new BackupWriter(output, manifest);
        writer.Append(snapshot);
        return writer.Finish();
    }

    public BackupFile Finish()
    {
        byte[] content = _content.ToArray();
        return new BackupFile("in memory", () => new MemoryStream(content));
    }

    public void Sync() { }

    public void Commit() { }

    public void Dispose() => _content.Dispose();
}

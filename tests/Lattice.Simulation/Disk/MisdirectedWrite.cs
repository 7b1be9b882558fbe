using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Disk;

/// <summary>
/// An append to the log that lands on earlier records, and leaves zeros in its own place. It takes effect once a later append is
/// durable. Until then a lost write looks like a torn one, which is a known limit of the log (see <c>LogTail</c>).
/// </summary>
internal sealed class MisdirectedWrite(SimulatedDisk disk, SeededRandom random, Coverage coverage)
{
    private (string Path, FileContent File, long Offset, byte[] Data)? _write;
    private bool _isSynced;
    private FileContent? _later;

    public void Appended(string path, FileContent file, long offset, ReadOnlySpan<byte> data)
    {
        _write ??= (path, file, offset, data.ToArray());
        _later = _isSynced ? file : null;
    }

    public void Synced(FileContent synced)
    {
        _isSynced |= synced == _write?.File;
        if (synced != _later || _write is not var (path, file, offset, data))
        {
            return;
        }

        disk.Misdirected = null;
        List<string> older =
        [
            .. disk.FilesBelow(Path.GetDirectoryName(path)!)
                .Where(other => other.EndsWith(".wal", StringComparison.Ordinal) && string.CompareOrdinal(other, path) < 0),
        ];
        FileContent target = older.Count > 0 && random.Chance(0.5) ? disk.Find(random.Pick(older))! : file;
        long sector = random.NextInt64((target == file ? offset : target.Length) / FileContent.SectorSize);
        file.Damage(offset, new byte[data.Length]);
        target.Damage((sector * FileContent.SectorSize) + (offset % FileContent.SectorSize), data);
        coverage.Count("disk: writes misdirected");
    }
}

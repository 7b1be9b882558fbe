using System.IO.Compression;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text.Json;
using Lattice.Core.Disk;

namespace Lattice.Cli.Backup;

/// <summary>
/// Writes a backup: a <c>.tar.gz</c> with <c>backup.json</c>, the snapshot file and <c>SHA256SUMS</c>. Each part is a separate
/// gzip member without compression, because the snapshot is already compressed. The snapshot's length is known only at its end.
/// Its tar header is then rewritten in place: it is a gzip member of its own with a fixed length. The file gets its final name
/// when it is complete and durable.
/// </summary>
internal sealed class BackupArchiveWriter : IDisposable
{
    /// <summary>Name of the manifest in the archive.</summary>
    public const string ManifestName = "backup.json";

    /// <summary>Name of the checksum list in the archive, in the format of <c>sha256sum -c</c>.</summary>
    public const string SumsName = "SHA256SUMS";

    private readonly string _path;
    private readonly FileStream _file;
    private readonly BackupManifest _manifest;
    private readonly List<string> _sums = [];
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly XxHash128 _fastHash = new();
    private readonly EndOfStream _end = new();
    private readonly long _headerOffset;
    private readonly long _contentOffset;
    private readonly GZipStream _content;
    private bool _isCommitted;

    /// <summary>Starts a backup.</summary>
    /// <param name="path">Path of the backup. An existing file is replaced by <see cref="Commit"/>.</param>
    /// <param name="manifest">Content of <c>backup.json</c>.</param>
    /// <exception cref="IOException">The file cannot be written, or another process is writing it.</exception>
    public BackupArchiveWriter(string path, BackupManifest manifest)
    {
        (_path, _manifest) = (path, manifest);
        PartialPath = path + ".partial";
        _file = PrivateFile.Open(PartialPath);
        Add(ManifestName, JsonSerializer.SerializeToUtf8Bytes(manifest, CliJson.Indented.BackupManifest));
        _headerOffset = _file.Position;
        WriteSnapshotHeader();
        _contentOffset = _file.Position;
        _content = Member();
    }

    /// <summary>Path of the file until it is committed.</summary>
    public string PartialPath { get; }

    /// <summary>Bytes of the snapshot written so far.</summary>
    public long SnapshotBytes { get; private set; }

    /// <summary>The last of these bytes.</summary>
    public ReadOnlyMemory<byte> SnapshotEnd => _end.Bytes;

    /// <summary>Hash of these bytes, which is many times faster to check than <see cref="SnapshotSha256"/>.</summary>
    public UInt128 SnapshotHash => _fastHash.GetCurrentHashAsUInt128();

    public byte[] SnapshotSha256 => _hash.GetCurrentHash();

    /// <summary>Appends bytes to the snapshot.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _content.Write(bytes);
        _hash.AppendData(bytes);
        _fastHash.Append(bytes);
        _end.Write(bytes);
        SnapshotBytes += bytes.Length;
    }

    /// <summary>Syncs the bytes that have reached the file. The gzip stream may still buffer some.</summary>
    public void Flush() => _file.Flush(flushToDisk: true);

    /// <summary>Completes the archive after the last byte of the snapshot, and syncs it.</summary>
    public void Finish()
    {
        _content.Write(TarHeader.Padding(SnapshotBytes));
        _content.Dispose();
        Sum(SnapshotSha256, _manifest.Snapshot);
        Add(SumsName, System.Text.Encoding.ASCII.GetBytes(string.Concat(_sums)));
        using (GZipStream end = Member())
        {
            end.Write(new byte[2 * TarHeader.BlockSize]);
        }

        _file.Position = _headerOffset;
        WriteSnapshotHeader();
        if (_file.Position != _contentOffset)
        {
            throw new InvalidOperationException(
                $"The header of the snapshot in {PartialPath} ends at {_file.Position}, but ended at {_contentOffset} before."
            );
        }

        Flush();
    }

    /// <summary>Moves the file to its final name, durably.</summary>
    public void Commit()
    {
        _file.Dispose();
        File.Move(PartialPath, _path, overwrite: true);
        new PhysicalDisk().SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(_path))!);
        _isCommitted = true;
    }

    /// <summary>
    /// Closes the file, and deletes it if it was not committed. The file is also deleted if closing fails, for example on a full
    /// volume.
    /// </summary>
    public void Dispose()
    {
        try
        {
            if (_file.CanWrite)
            {
                _content.Dispose();
            }
        }
        finally
        {
            Close();
        }
    }

    private void Close()
    {
        try
        {
            _file.Dispose();
        }
        finally
        {
            _hash.Dispose();
            _end.Dispose();
            if (!_isCommitted)
            {
                File.Delete(PartialPath);
            }
        }
    }

    private void WriteSnapshotHeader()
    {
        using GZipStream header = Member();
        header.Write(TarHeader.Encode(_manifest.Snapshot, SnapshotBytes, _manifest.TakenAt));
    }

    private void Add(string name, byte[] bytes)
    {
        using GZipStream member = Member();
        member.Write(TarHeader.Encode(name, bytes.Length, _manifest.TakenAt));
        member.Write(bytes);
        member.Write(TarHeader.Padding(bytes.Length));
        if (name != SumsName)
        {
            Sum(SHA256.HashData(bytes), name);
        }
    }

    private void Sum(byte[] sum, string name) => _sums.Add($"{Convert.ToHexStringLower(sum)}  {name}\n");

    private GZipStream Member() => new(_file, CompressionLevel.NoCompression, leaveOpen: true);
}

using System.IO.Compression;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text.Json;

namespace Lattice.Archive.Backups;

/// <summary>
/// Writes a backup: a <c>.tar.gz</c> with <c>backup.json</c>, the snapshot file and <c>SHA256SUMS</c>. Each part is a separate
/// gzip member without compression, because the snapshot is already compressed. The snapshot's length is known only at its end.
/// Its tar header is then rewritten in place: it is a gzip member of its own with a fixed length.
/// </summary>
public sealed class BackupWriter : IDisposable
{
    /// <summary>Name of the manifest in the file.</summary>
    internal const string ManifestName = "backup.json";

    /// <summary>Name of the checksum list in the file, in the format of <c>sha256sum -c</c>.</summary>
    internal const string SumsName = "SHA256SUMS";

    private readonly IBackupOutput _output;
    private readonly Stream _file;
    private readonly BackupManifest _manifest;
    private readonly List<string> _sums = [];
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly XxHash128 _fastHash = new();
    private readonly EndOfStream _end = new();
    private readonly long _headerOffset;
    private readonly long _contentOffset;
    private readonly GZipStream _content;

    /// <summary>Starts a backup.</summary>
    /// <param name="output">Where it goes. The caller commits and disposes it.</param>
    /// <param name="manifest">Content of <c>backup.json</c>.</param>
    public BackupWriter(IBackupOutput output, BackupManifest manifest)
    {
        (_output, _file, _manifest) = (output, output.Content, manifest);
        Add(ManifestName, JsonSerializer.SerializeToUtf8Bytes(manifest, ManifestJson.Indented.BackupManifest));
        _headerOffset = _file.Position;
        WriteSnapshotHeader();
        _contentOffset = _file.Position;
        _content = Member();
    }

    /// <summary>Length of the file.</summary>
    public long Bytes { get; private set; }

    /// <summary>Bytes of the snapshot written so far.</summary>
    public long SnapshotBytes { get; private set; }

    /// <summary>The last of these bytes.</summary>
    internal ReadOnlyMemory<byte> SnapshotEnd => _end.Bytes;

    /// <summary>Hash of these bytes, which is many times faster to check than <see cref="SnapshotSha256"/>.</summary>
    internal UInt128 SnapshotHash => _fastHash.GetCurrentHashAsUInt128();

    internal byte[] SnapshotSha256 => _hash.GetCurrentHash();

    /// <summary>Appends bytes to the snapshot.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _content.Write(bytes);
        _hash.AppendData(bytes);
        _fastHash.Append(bytes);
        _end.Write(bytes);
        SnapshotBytes += bytes.Length;
    }

    /// <summary>Completes the file after the last byte of the snapshot, and returns it for a check.</summary>
    public BackupFile Finish()
    {
        _content.Write(TarHeader.Padding(SnapshotBytes));
        _content.Dispose();
        Sum(SnapshotSha256, _manifest.Snapshot);
        Add(SumsName, System.Text.Encoding.ASCII.GetBytes(string.Concat(_sums)));
        using (GZipStream end = Member())
        {
            end.Write(new byte[2 * TarHeader.BlockSize]);
        }

        Bytes = _file.Position;
        _file.Position = _headerOffset;
        WriteSnapshotHeader();
        if (_file.Position != _contentOffset)
        {
            throw new InvalidOperationException(
                $"The header of the snapshot ends at {_file.Position}, but ended at {_contentOffset} before."
            );
        }

        return _output.Finish();
    }

    public void Dispose()
    {
        _hash.Dispose();
        _end.Dispose();
        try
        {
            _content.Dispose();
        }
        catch (IOException)
        {
            // Only an unfinished backup still writes here. Its failure is already on its way to the user.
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

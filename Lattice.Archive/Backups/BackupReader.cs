using System.Collections.Immutable;
using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Maintenance;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Protocol;

namespace Lattice.Archive.Backups;

/// <summary>Reads and verifies backup files.</summary>
public static class BackupReader
{
    private const int MaxTextBytes = 4 << 20;

    public sealed record Content(BackupManifest Manifest, long SnapshotBytes)
    {
        /// <summary>Length of the file.</summary>
        public long Bytes { get; init; }
    }

    /// <summary>
    /// Reads a whole backup, and verifies the checksums of the file and the snapshot and the digests of the state. Writes
    /// nothing.
    /// </summary>
    /// <exception cref="BackupDamagedException">The file is damaged, truncated or not a backup.</exception>
    public static Content Verify(BackupFile backup) => Guard(backup, () =>
        {
            var end = new EndOfStream();
            Content content = Read(backup, end);
            VerifySnapshot(backup, content.Manifest, OpenSnapshot(backup, content, end));
            return content;
        });

    /// <summary>
    /// Like <see cref="Verify"/>, for a backup that this process has just finished. It is read only once, because the writer still has
    /// the end of the snapshot, with which the check begins.
    /// </summary>
    /// <param name="backup">The backup.</param>
    /// <param name="written">Its writer.</param>
    /// <param name="progress">Called with the bytes of the snapshot that were read so far.</param>
    /// <exception cref="BackupDamagedException">The file differs from what was written, or that was damaged.</exception>
    public static void VerifyWritten(BackupFile backup, BackupWriter written, Action<long>? progress = null)
    {
        _ = Guard(backup, () => Read(backup, Compare));

        byte[] Compare(BackupManifest manifest, Stream snapshot)
        {
            using var hashed = new HashingStream(snapshot, progress);
            VerifySnapshot(backup, manifest, new PackedFile(() => (hashed, null), written.SnapshotBytes, written.SnapshotEnd));
            hashed.CopyTo(Stream.Null);
            return hashed.Hash == written.SnapshotHash
                ? written.SnapshotSha256
                : throw new InvalidDataException("Its snapshot differs from what was written.");
        }
    }

    /// <summary>Reads the manifest without verifying its checksum; null if the file does not begin with one.</summary>
    /// <exception cref="BackupDamagedException">The file is damaged or not a backup.</exception>
    public static BackupManifest? PeekManifest(BackupFile backup) => Guard(backup, () =>
        {
            using Stream file = backup.Open();
            using var unpacked = new GZipStream(file, CompressionMode.Decompress);
            using var tar = new TarReader(unpacked);
            return NextEntry(tar) is { Name: BackupWriter.ManifestName } entry ? Parse(ReadText(entry)) : null;
        });

    /// <summary>
    /// Opens the snapshot in a backup after verifying the file's checksums. The snapshot's own checksums are verified while it
    /// is read.
    /// </summary>
    /// <exception cref="BackupDamagedException">The file is damaged, truncated or not a backup.</exception>
    public static (BackupManifest Manifest, SnapshotFileReader Snapshot) Open(BackupFile backup) => Guard(backup, () =>
        {
            var end = new EndOfStream();
            Content content = Read(backup, end);
            PackedFile file = OpenSnapshot(backup, content, end);
            return (content.Manifest, SnapshotFile.Open(file, $"{backup.Name}:{content.Manifest.Snapshot}"));
        });

    /// <summary>Passes the snapshot of a backup on while it verifies the checksums. <see cref="Check"/> verifies the copy.</summary>
    /// <param name="free">Free bytes on the volume of the copy.</param>
    /// <exception cref="BackupDamagedException">The file is damaged, truncated or not a backup.</exception>
    /// <exception cref="IOException">The unpacked snapshot needs more than the free space. Nothing was written.</exception>
    public static BackupManifest Extract(BackupFile backup, Action<ReadOnlySpan<byte>> write, long free) =>
        Guard(backup, () => Read(backup, (_, snapshot) => Copy(snapshot, write), free).Manifest);

    /// <summary>Like <see cref="Extract"/>, for the groups of one node (<see cref="SnapshotShare"/>). The others need no space.</summary>
    public static BackupManifest ExtractShare(
        BackupFile backup,
        Action<ReadOnlySpan<byte>> write,
        int node,
        ImmutableSortedSet<int>? newMembers,
        ClusterCopy? copy
    ) => Guard(backup, () =>
        {
            (BackupManifest manifest, SnapshotFileReader all) = Open(backup);
            using (all)
            {
                SnapshotShare.Write(all, node, newMembers, write, copy);
            }

            return manifest;
        });

    /// <summary>Verifies the records and digests of an extracted snapshot, and that it is the one which the manifest describes.</summary>
    /// <exception cref="BackupDamagedException">It is damaged, or another one.</exception>
    public static void Check(BackupFile backup, BackupManifest manifest, IDiskFile snapshot, string path) => Guard(backup, () =>
        {
            CheckSnapshot(manifest, SnapshotFile.Verify(snapshot, path));
            return true;
        });

    private static T Guard<T>(BackupFile backup, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (ArchiveException e)
        {
            throw new BackupDamagedException($"The backup {backup.Name} cannot be used. {e.Message}", e);
        }
        catch (EndOfStreamException e)
        {
            throw new BackupDamagedException(
                $"The backup {backup.Name} cannot be used: The file is empty or incomplete. Use another one.",
                e
            );
        }
        catch (Exception e)
            when (e is InvalidDataException or FormatException or JsonException or SnapshotCorruptException or CatalogFormatException)
        {
            throw new BackupDamagedException($"The backup {backup.Name} cannot be used: {e.Message} Use another one.", e);
        }
    }

    /// <summary>.NET's reader parses a header before it checks it, and reports damage with several kinds of exceptions.</summary>
    private static TarEntry? NextEntry(TarReader tar)
    {
        try
        {
            return tar.GetNextEntry();
        }
        catch (Exception e) when (e is OverflowException or ArgumentException or InvalidOperationException or NotSupportedException)
        {
            throw new InvalidDataException("The header of one of its files is damaged.", e);
        }
    }

    private static void VerifySnapshot(BackupFile backup, BackupManifest manifest, PackedFile file)
    {
        using SnapshotFileReader snapshot = SnapshotFile.Open(file, $"{backup.Name}:{manifest.Snapshot}");
        CheckSnapshot(manifest, snapshot.Info);
        if (!SlotCoverage.Verify(snapshot).IsWhole && manifest.IsOfCluster)
        {
            throw new InvalidDataException("Its groups do not have every slot exactly once.");
        }
    }

    private static PackedFile OpenSnapshot(BackupFile backup, Content content, EndOfStream end) =>
        new(() => OpenEntry(backup, content.Manifest.Snapshot), content.SnapshotBytes, end.Bytes);

    private static (Stream Content, IDisposable? Tar) OpenEntry(BackupFile backup, string name)
    {
        var tar = new TarReader(new GZipStream(backup.Open(), CompressionMode.Decompress));
        while (NextEntry(tar) is { } entry)
        {
            if (entry.Name == name && entry.DataStream is { } content)
            {
                return (content, tar);
            }
        }

        tar.Dispose();
        throw new InvalidDataException($"It has no {name}.");
    }

    private static Content Read(BackupFile backup, EndOfStream end) => Read(backup, (_, snapshot) => Copy(snapshot, end.Write));

    /// <summary>Reads the file and verifies its checksums. <paramref name="readSnapshot"/> returns the SHA-256 of its stream.</summary>
    private static Content Read(BackupFile backup, Func<BackupManifest, Stream, byte[]> readSnapshot, long free = long.MaxValue)
    {
        using var file = new CountingStream(backup.Open());
        using var unpacked = new CountingStream(new GZipStream(file, CompressionMode.Decompress, leaveOpen: true));
        using var tar = new TarReader(unpacked);
        BackupManifest? manifest = null;
        long snapshotBytes = -1;
        string? listed = null;
        long length = 2 * TarHeader.BlockSize;
        var found = new StringBuilder();
        while (NextEntry(tar) is { } entry)
        {
            length += TarHeader.BlockSize + entry.Length + TarHeader.Padding(entry.Length).Length;
            if (entry.Name == BackupWriter.SumsName)
            {
                listed = Encoding.ASCII.GetString(ReadText(entry));
            }
            else if (manifest is null && entry.Name == BackupWriter.ManifestName)
            {
                byte[] text = ReadText(entry);
                manifest = Parse(text);
                Sum(found, SHA256.HashData(text), entry.Name);
            }
            else if (entry.Name == manifest?.Snapshot && snapshotBytes < 0)
            {
                snapshotBytes = entry.Length;
                if (snapshotBytes > free)
                {
                    throw new IOException(
                        $"The backup {backup.Name} has {snapshotBytes} bytes when it is unpacked, but only {free} are free. "
                            + "Free disk space, or move the old data to another volume."
                    );
                }

                Sum(found, readSnapshot(manifest, entry.DataStream ?? Stream.Null), entry.Name);
            }
            else
            {
                throw new InvalidDataException($"It has an unexpected file '{entry.Name}'.");
            }
        }

        // GZipStream silently ignores data after a damaged member, and possibly also the end of the file.
        unpacked.CopyTo(Stream.Null);
        file.CopyTo(Stream.Null);
        if (manifest is null || listed is null || snapshotBytes < 0 || unpacked.Count != length || !IsComplete(file, length))
        {
            throw new InvalidDataException("It is incomplete, or not a backup of Lattice.");
        }

        return found.ToString() == listed
            ? new Content(manifest, snapshotBytes) { Bytes = file.Count }
            : throw new InvalidDataException($"Its content does not match the checksums in its {BackupWriter.SumsName}.");
    }

    /// <summary>
    /// Whether the file has a valid gzip trailer with the length of the last member. That is the end of the file, or the whole
    /// archive if it was recompressed. GZipStream does not check this.
    /// </summary>
    private static bool IsComplete(CountingStream file, long unpacked) =>
        file.LastFour == 2 * TarHeader.BlockSize || file.LastFour == (uint)unpacked;

    private static void CheckSnapshot(BackupManifest manifest, SnapshotFileInfo info)
    {
        if (info.ClusterId.ToString("x16", CultureInfo.InvariantCulture) != manifest.ClusterId || info.Node != manifest.Node)
        {
            throw new InvalidDataException(
                $"Its snapshot is of node {info.Node} of the cluster {info.ClusterId:x16}, but its "
                    + $"{BackupWriter.ManifestName} has node {manifest.Node} of {manifest.ClusterId}."
            );
        }
    }

    private static BackupManifest Parse(byte[] text)
    {
        // Check the format first: other formats may lack fields that this one requires.
        using var document = JsonDocument.Parse(text);
        int format = FormatOf(document.RootElement);
        if (format != BackupManifest.CurrentFormat)
        {
            throw new ArchiveException(
                $"It has format {format}, but this version of Lattice reads format {BackupManifest.CurrentFormat}. "
                    + "Use the version that wrote it."
            );
        }

        BackupManifest manifest = document.Deserialize(ManifestJson.Indented.BackupManifest)!;
        if (!IsSnapshotName(manifest.Snapshot))
        {
            throw new InvalidDataException($"Its {BackupWriter.ManifestName} has an invalid snapshot name: '{manifest.Snapshot}'.");
        }

        return manifest;
    }

    /// <summary>A restore creates a file with this name, so it must not lead out of the folder.</summary>
    private static bool IsSnapshotName(string? name) =>
        name is not null && name == Path.GetFileName(name) && name.EndsWith(".snap", StringComparison.Ordinal);

    private static int FormatOf(JsonElement manifest)
    {
        if (
            manifest.ValueKind == JsonValueKind.Object
            && manifest.TryGetProperty("format", out JsonElement format)
            && format.ValueKind == JsonValueKind.Number
            && format.TryGetInt32(out int number)
        )
        {
            return number;
        }

        throw new InvalidDataException($"Its {BackupWriter.ManifestName} has no format number.");
    }

    private static byte[] ReadText(TarEntry entry)
    {
        if (entry.Length > MaxTextBytes)
        {
            throw new InvalidDataException($"Its {entry.Name} has {entry.Length} bytes, more than any backup has.");
        }

        byte[] text = new byte[entry.Length];
        (entry.DataStream ?? Stream.Null).ReadExactly(text);
        return text;
    }

    private static byte[] Copy(Stream from, Action<ReadOnlySpan<byte>> write)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[1 << 20];
        for (int read = from.Read(buffer); read > 0; read = from.Read(buffer))
        {
            hash.AppendData(buffer.AsSpan(0, read));
            write(buffer.AsSpan(0, read));
        }

        return hash.GetHashAndReset();
    }

    private static void Sum(StringBuilder sums, byte[] sum, string name) =>
        sums.Append(CultureInfo.InvariantCulture, $"{Convert.ToHexStringLower(sum)}  {name}\n");
}

/// <summary>A backup cannot be used. The message has the cause and the remedy.</summary>
public sealed class BackupDamagedException(string message, Exception? inner = null) : Exception(message, inner);

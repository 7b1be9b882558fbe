using System.Buffers;
using System.Globalization;
using Lattice.Core.Disk;

namespace Lattice.Core.Log;

internal sealed class Segment(uint number, string path, IDiskFile file)
{
    public uint Number => number;

    public string Path => path;

    public IDiskFile File => file;
}

/// <summary>
/// The segment files of a log: <c>%016d.wal</c>, numbered from 1 without gaps. A segment gets this name only after it was filled
/// with zeros or reserved, given its header and synced, so a file with such a name is complete. Old segments are not reused: recovery
/// finds the end of the log by the zeros behind it. Thread-safe.
/// </summary>
internal sealed class SegmentFiles(IDisk disk, string directory) : IDisposable
{
    private const string Extension = ".wal";
    private const string UnfinishedExtension = ".wal.tmp";
    private const int NumberDigits = 16;
    private readonly Lock _gate = new();
    private readonly Lock _making = new();
    private readonly SortedDictionary<uint, Segment> _open = [];

    public ulong LogId { get; set; }

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _open.Count;
            }
        }
    }

    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                long bytes = 0;
                foreach (Segment segment in _open.Values)
                {
                    bytes += segment.File.Length;
                }

                return bytes;
            }
        }
    }

    public uint Oldest
    {
        get
        {
            lock (_gate)
            {
                foreach (uint number in _open.Keys)
                {
                    return number;
                }

                return 0;
            }
        }
    }

    public uint[] Numbers()
    {
        lock (_gate)
        {
            return [.. _open.Keys];
        }
    }

    private uint Newest
    {
        get
        {
            lock (_gate)
            {
                uint newest = 0;
                foreach (uint number in _open.Keys)
                {
                    newest = number;
                }

                return newest;
            }
        }
    }

    /// <summary>Opens all segments, in order.</summary>
    /// <exception cref="LogCorruptException">A segment is missing, damaged, or belongs to another log.</exception>
    public IReadOnlyList<Segment> OpenAll()
    {
        var found = new List<Segment>();
        byte[] header = new byte[SegmentHeader.Bytes];
        foreach (string name in disk.List(directory))
        {
            if (!TryParse(name, out uint number))
            {
                continue;
            }

            string path = PathOf(number);
            if (found.Count > 0 && number != found[^1].Number + 1)
            {
                throw new LogCorruptException(
                    PathOf(found[^1].Number + 1),
                    0,
                    $"the segment is missing; {found[^1].Path} and {path} exist."
                );
            }

            var segment = new Segment(number, path, disk.Open(path, DiskFileMode.ReadWrite));
            lock (_gate)
            {
                _open.Add(number, segment);
            }

            int read = segment.File.Read(0, header);
            ulong logId = SegmentHeader.Read(header.AsSpan(0, read), path, number).LogId;
            if (found.Count > 0 && logId != LogId)
            {
                throw new LogCorruptException(path, 0, "the segment belongs to another log than the one before it.");
            }

            LogId = logId;
            found.Add(segment);
        }

        return found;
    }

    /// <summary>
    /// Deletes unfinished segments and makes the names of the others durable: the previous process may have died before it synced
    /// the directory.
    /// </summary>
    public void CleanUpAndSync()
    {
        foreach (string name in disk.List(directory))
        {
            if (name.EndsWith(UnfinishedExtension, StringComparison.Ordinal))
            {
                disk.Delete(Path.Combine(directory, name));
            }
        }

        disk.SyncDirectory(directory);
    }

    public Segment? Find(uint number)
    {
        lock (_gate)
        {
            return _open.GetValueOrDefault(number);
        }
    }

    /// <summary>
    /// Returns a segment with at least this length; creates or extends it if necessary. Waits while another thread creates it.
    /// </summary>
    /// <exception cref="DiskFullException">No free space; nothing has changed.</exception>
    public Segment Ensure(uint number, long length)
    {
        Segment? segment = Find(number);
        if (segment is null)
        {
            lock (_making)
            {
                segment = Find(number) ?? Create(number, length, isForLargeWrites: false);
            }
        }

        if (segment.File.Length < length)
        {
            segment.File.Preallocate(length);
            segment.File.Sync();
        }

        return segment;
    }

    /// <summary>Creates the segment if its number is the highest so far; returns false otherwise.</summary>
    /// <param name="number">Its number.</param>
    /// <param name="length">Its length.</param>
    /// <param name="isForLargeWrites">Whether its space is only reserved. It reads as zeros too, but they are not written.</param>
    /// <exception cref="DiskFullException">No free space; nothing has changed.</exception>
    public bool TryCreate(uint number, long length, bool isForLargeWrites)
    {
        lock (_making)
        {
            if (number <= Newest)
            {
                return false;
            }

            Create(number, length, isForLargeWrites);
            return true;
        }
    }

    /// <summary>
    /// Deletes a segment. Syncs the directory each time, so that a crash cannot leave an older segment behind after a newer one
    /// is gone: that would be a gap.
    /// </summary>
    public void Delete(uint number)
    {
        Segment segment = Find(number)!;
        disk.Delete(segment.Path);
        disk.SyncDirectory(directory);

        // Last, so that a failed deletion is retried before the next segment is deleted, and no reader finds a closed file.
        lock (_gate)
        {
            _open.Remove(number);
            segment.File.Dispose();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (Segment segment in _open.Values)
            {
                segment.File.Dispose();
            }

            _open.Clear();
        }
    }

    public string PathOf(uint number) => Path.Combine(directory, number.ToString("D16", CultureInfo.InvariantCulture) + Extension);

    private Segment Create(uint number, long length, bool isForLargeWrites)
    {
        string path = PathOf(number);
        string unfinished = Path.Combine(directory, number.ToString("D16", CultureInfo.InvariantCulture) + UnfinishedExtension);
        disk.Delete(unfinished);
        IDiskFile? file = null;
        try
        {
            file = disk.Open(unfinished, DiskFileMode.Create);
            if (isForLargeWrites)
            {
                file.Reserve(length);
            }

            // This does nothing after a reservation, unless the file system has none.
            file.Preallocate(length);
            byte[] header = ArrayPool<byte>.Shared.Rent(SegmentHeader.Bytes);
            new SegmentHeader(number, LogId).Write(header);
            file.Append(0, header.AsSpan(0, SegmentHeader.Bytes));
            ArrayPool<byte>.Shared.Return(header);
            file.Sync();
            disk.Rename(unfinished, path);
            disk.SyncDirectory(directory);
        }
        catch (DiskFullException)
        {
            // Free the space at once: other files on this volume may need it more than a preallocated segment.
            file?.Dispose();
            disk.Delete(unfinished);
            throw;
        }
        catch
        {
            file?.Dispose();
            throw;
        }

        var segment = new Segment(number, path, file);
        lock (_gate)
        {
            _open.Add(number, segment);
        }

        return segment;
    }

    private static bool TryParse(string name, out uint number)
    {
        number = 0;
        return name.Length == NumberDigits + Extension.Length
            && name.EndsWith(Extension, StringComparison.Ordinal)
            && uint.TryParse(name.AsSpan(0, NumberDigits), NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }
}

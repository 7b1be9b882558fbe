using Lattice.Core.Disk;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Disk;

internal sealed class SimulatedFile(SimulatedDisk disk, string path, FileContent content, bool writable) : IDiskFile
{
    private const int BlockBytes = 4 << 10;

    private readonly int _life = disk.Life;
    private bool _closed;
    private bool _failed;

    public long Length
    {
        get
        {
            Check();
            return content.Length;
        }
    }

    public int Read(long offset, Span<byte> buffer)
    {
        Check();
        disk.FailIfUnreadable(path);
        return content.Read(offset, buffer);
    }

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        CheckWritable();
        if (disk.PowerFailsNow())
        {
            // The power fails during the write: the crash decides which sectors survive.
            content.Write(offset, data);
            PowerSwitch.Fail();
        }

        disk.Reserve(path, offset + data.Length - content.Length);
        content.Write(offset, data);
    }

    public void Append(long offset, ReadOnlySpan<byte> data)
    {
        // A real disk rewrites the whole block, so bytes behind the appended ones would be lost.
        long end = offset + data.Length;
        Span<byte> behind = stackalloc byte[(int)(-end & (BlockBytes - 1))];
        behind = behind[..content.Read(end, behind)];
        if (behind.IndexOfAnyExcept((byte)0) >= 0)
        {
            throw new SimulationFailure($"{path}: {data.Length} bytes were appended at {offset}, before existing data.");
        }

        Write(offset, data);
        disk.Misdirected?.Appended(path, content, offset, data);
    }

    public void Preallocate(long length)
    {
        CheckWritable();
        if (length > content.Length)
        {
            disk.Enter();
            disk.Reserve(path, length - content.Length);
            content.Resize(length);
        }
    }

    public void Truncate(long length)
    {
        CheckWritable();
        disk.Enter();
        disk.Reserve(path, length - content.Length);
        content.Resize(length);
    }

    public void Sync()
    {
        CheckWritable();
        disk.Enter();
        try
        {
            disk.FailIfBroken(path);
        }
        catch (DiskFailedException)
        {
            _failed = true;
            throw;
        }

        if (disk.SyncLater is not { } later)
        {
            content.Sync();
            disk.Misdirected?.Synced(content);
            return;
        }

        int life = disk.Life;
        later(() =>
        {
            if (disk.Life == life)
            {
                content.Sync();
            }
        });
    }

    public void Dispose() => _closed = true;

    private void CheckWritable()
    {
        Check();
        if (!writable)
        {
            throw new SimulationFailure($"{path}: write to a file that was opened for reading.");
        }

        if (_failed)
        {
            throw new SimulationFailure($"{path}: used after a failed sync.");
        }
    }

    private void Check()
    {
        if (_life != disk.Life)
        {
            throw new SimulationFailure($"{path}: handle of a dead process used.");
        }

        if (_closed)
        {
            throw new SimulationFailure($"{path}: used after it was closed.");
        }
    }
}

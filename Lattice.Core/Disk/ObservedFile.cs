namespace Lattice.Core.Disk;

/// <summary>Reports the size of each read of a file, to show progress or to limit the rate.</summary>
public sealed class ObservedFile(IDiskFile file, Action<int> observe) : ReadOnlyFile
{
    public override long Length => file.Length;

    public override int Read(long offset, Span<byte> buffer)
    {
        int read = file.Read(offset, buffer);
        observe(read);
        return read;
    }

    public override void Dispose() => file.Dispose();
}

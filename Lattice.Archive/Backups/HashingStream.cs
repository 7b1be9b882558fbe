using System.IO.Hashing;
using Lattice.Protocol;

namespace Lattice.Archive.Backups;

/// <summary>Passes the bytes of a stream on, hashes them, and reports their number so far.</summary>
internal sealed class HashingStream(Stream input, Action<long>? progress) : SequentialStream(FileAccess.Read)
{
    private readonly XxHash128 _hash = new();
    private long _bytes;

    public UInt128 Hash => _hash.GetCurrentHashAsUInt128();

    public override int Read(Span<byte> buffer)
    {
        int read = input.Read(buffer);
        _hash.Append(buffer[..read]);
        _bytes += read;
        progress?.Invoke(_bytes);
        return read;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
}

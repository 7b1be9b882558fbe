using System.Buffers.Binary;
using System.Text;

namespace Lattice.Archive.Backups;

/// <summary>
/// Encodes the header of a file in a tar archive (POSIX ustar). .NET's writer needs the length of a file before its first byte,
/// but the length of a streamed snapshot is known only at its end.
/// </summary>
internal static class TarHeader
{
    /// <summary>Size of a header. Files are padded to a multiple of it.</summary>
    public const int BlockSize = 512;

    private const int SizeOffset = 124;
    private const int SizeLength = 12;
    private const int ChecksumOffset = 148;

    // Maximum of eleven octal digits.
    private const long LargestOctal = (1L << 33) - 1;

    /// <summary>Encodes a header.</summary>
    /// <param name="name">Name, at most 100 ASCII characters.</param>
    /// <param name="size">Size of the file.</param>
    /// <param name="time">Modification time.</param>
    public static byte[] Encode(string name, long size, DateTimeOffset time)
    {
        byte[] header = new byte[BlockSize];
        Encoding.ASCII.GetBytes(name, header);
        Octal(header, 100, 8, 0b110_000_000);
        Octal(header, 108, 8, 0);
        Octal(header, 116, 8, 0);
        if (size <= LargestOctal)
        {
            Octal(header, SizeOffset, SizeLength, size);
        }
        else
        {
            // The binary extension of GNU tar, which BSD tar and .NET also read.
            header[SizeOffset] = 0x80;
            BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(SizeOffset + SizeLength - sizeof(long)), size);
        }

        Octal(header, 136, 12, time.ToUnixTimeSeconds());
        header.AsSpan(ChecksumOffset, 8).Fill((byte)' ');
        header[156] = (byte)'0';
        "ustar"u8.CopyTo(header.AsSpan(257));
        "00"u8.CopyTo(header.AsSpan(263));
        int sum = 0;
        foreach (byte value in header)
        {
            sum += value;
        }

        Octal(header, ChecksumOffset, 7, sum);
        return header;
    }

    /// <summary>Returns the zeros that pad a file to the block size.</summary>
    public static byte[] Padding(long size) => new byte[(BlockSize - (size % BlockSize)) % BlockSize];

    private static void Octal(byte[] header, int offset, int length, long value) =>
        Encoding.ASCII.GetBytes(Convert.ToString(value, 8).PadLeft(length - 1, '0'), header.AsSpan(offset, length - 1));
}

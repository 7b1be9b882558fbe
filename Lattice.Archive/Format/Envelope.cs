using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using ZstdSharp;

namespace Lattice.Archive.Format;

/// <summary>
/// Compresses and authenticates the content of an object (<c>docs/internals/archive.md</c>). The tag also covers the object's place, so
/// an object with another name or from another timeline does not open.
/// </summary>
internal static class Envelope
{
    /// <summary>An envelope without compression is this much longer than its content.</summary>
    public const int Overhead = HeaderBytes + TagBytes;

    private const byte Version = 1;
    private const int CompressionLevel = 1;
    private const int MaxContentBytes = 1 << 30;

    // "LTAR", version, flags, key id, salt.
    private const int FlagsAt = 5;
    private const int KeyIdAt = 6;
    private const int SaltAt = 14;
    private const int HeaderBytes = SaltAt + 32;
    private const int TagBytes = 16;

    // Each object has a key of its own, so no nonce repeats.
    private static readonly byte[] Nonce = new byte[12];

    [Flags]
    private enum Flags : byte
    {
        None = 0,
        Compressed = 1,
        Encrypted = 2,
    }

    private static ReadOnlySpan<byte> Magic => "LTAR"u8;

    /// <param name="key">Null: a checksum takes the place of encryption.</param>
    public static ArraySegment<byte> Seal(ReadOnlySpan<byte> content, string place, byte[]? key, bool compress)
    {
        int room = compress ? Compressor.GetCompressBound(content.Length) : content.Length;
        byte[] bytes = GC.AllocateUninitializedArray<byte>(HeaderBytes + room + TagBytes);
        Span<byte> header = bytes.AsSpan(0, HeaderBytes);
        header.Clear();
        Magic.CopyTo(header);
        header[Magic.Length] = Version;
        header[FlagsAt] = (byte)((compress ? Flags.Compressed : Flags.None) | (key is null ? Flags.None : Flags.Encrypted));
        Span<byte> body = bytes.AsSpan(HeaderBytes, room);
        if (compress)
        {
            using var compressor = new Compressor(CompressionLevel);
            body = body[..compressor.Wrap(content, body)];
        }
        else
        {
            content.CopyTo(body);
        }

        Span<byte> tag = bytes.AsSpan(HeaderBytes + body.Length, TagBytes);
        if (key is null)
        {
            Checksum(header, place, body).CopyTo(tag);
        }
        else
        {
            BinaryPrimitives.WriteUInt64BigEndian(header[KeyIdAt..], ArchiveKeys.IdOf(key));
            RandomNumberGenerator.Fill(header[SaltAt..]);
            using AesGcm cipher = CipherOf(key, header);
            cipher.Encrypt(Nonce, body, body, tag, Context(header, place));
        }

        return new ArraySegment<byte>(bytes, 0, HeaderBytes + body.Length + TagBytes);
    }

    /// <summary>Returns the id of the key that an object names; 0 if it names none.</summary>
    public static ulong KeyIdOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length < HeaderBytes ? 0 : BinaryPrimitives.ReadUInt64BigEndian(bytes[KeyIdAt..]);

    /// <summary>Returns the content. Decrypts in place.</summary>
    /// <param name="keys">Null if the object must not be encrypted. Otherwise it must be.</param>
    /// <exception cref="InvalidDataException">The message continues a sentence about the object.</exception>
    public static ReadOnlyMemory<byte> Open(byte[] bytes, string place, ArchiveKeys? keys)
    {
        const string Damaged = "is damaged, or belongs to another place or archive";
        if (bytes.Length < HeaderBytes + TagBytes || !bytes.AsSpan().StartsWith(Magic))
        {
            throw new InvalidDataException(Damaged);
        }

        ReadOnlySpan<byte> header = bytes.AsSpan(0, HeaderBytes);
        Memory<byte> body = bytes.AsMemory(HeaderBytes..^TagBytes);
        var flags = (Flags)header[FlagsAt];
        if (header[Magic.Length] != Version)
        {
            throw new InvalidDataException($"has format {header[Magic.Length]}, but this version of Lattice reads format {Version}");
        }

        bool isAuthentic =
            flags.HasFlag(Flags.Encrypted) == keys is not null
            && (
                keys is null
                    ? Checksum(header, place, body.Span).AsSpan().SequenceEqual(bytes.AsSpan(^TagBytes))
                    : TryDecrypt(keys, header, place, body.Span, bytes.AsSpan(^TagBytes))
            );
        if (!isAuthentic)
        {
            throw new InvalidDataException(Damaged);
        }

        if (!flags.HasFlag(Flags.Compressed))
        {
            return body;
        }

        using var decompressor = new Decompressor();
        byte[] content = GC.AllocateUninitializedArray<byte>((int)Math.Min(Decompressor.GetDecompressedSize(body.Span), MaxContentBytes));
        return content.AsMemory(0, decompressor.Unwrap(body.Span, content.AsSpan()));
    }

    private static bool TryDecrypt(ArchiveKeys keys, ReadOnlySpan<byte> header, string place, Span<byte> body, ReadOnlySpan<byte> tag)
    {
        ulong id = BinaryPrimitives.ReadUInt64BigEndian(header[KeyIdAt..]);
        byte[] key = keys.Find(id)
            ?? throw new InvalidDataException(
                $"is encrypted with the key {id:x16}, "
                    + (
                        keys.Current is null
                            ? "and no key file is given (--key-file, or [archive] key_file)"
                            : "which is not in the key file"
                    ),
                new KeyNotFoundException()
            );
        using AesGcm cipher = CipherOf(key, header);
        try
        {
            cipher.Decrypt(Nonce, body, tag, body, Context(header, place));
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    private static AesGcm CipherOf(byte[] key, ReadOnlySpan<byte> header)
    {
        Span<byte> own = stackalloc byte[ArchiveKeys.KeyBytes];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key, own, header[SaltAt..], "lattice archive"u8);
        return new AesGcm(own, TagBytes);
    }

    private static byte[] Context(ReadOnlySpan<byte> header, string place) => [.. header, .. Encoding.UTF8.GetBytes(place)];

    private static byte[] Checksum(ReadOnlySpan<byte> header, string place, ReadOnlySpan<byte> body)
    {
        var hash = new XxHash128();
        hash.Append(Context(header, place));
        hash.Append(body);
        return hash.GetCurrentHash();
    }
}

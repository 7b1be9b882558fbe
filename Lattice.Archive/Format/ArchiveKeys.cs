using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Lattice.Archive.Format;

/// <summary>The keys of a key file: one on each line, 32 bytes in base64. The first encrypts, and all decrypt.</summary>
public sealed class ArchiveKeys(IReadOnlyList<byte[]> keys)
{
    public const int KeyBytes = 32;

    private const int MaxFileBytes = 64 << 10;

    public static ArchiveKeys None { get; } = new([]);

    /// <summary>The key for new objects; null if they are not encrypted.</summary>
    public byte[]? Current => keys.Count > 0 ? keys[0] : null;

    /// <summary>The ids of all keys, with that of <see cref="Current"/> first.</summary>
    public ulong[] Ids => [.. keys.Select(IdOf)];

    /// <summary>Names a key without revealing it.</summary>
    internal static ulong IdOf(byte[] key) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(key));

    /// <param name="file">Empty: no keys.</param>
    /// <exception cref="IOException">The file cannot be read, or is no key file.</exception>
    public static ArchiveKeys Load(string file)
    {
        if (file.Length == 0)
        {
            return None;
        }

        const string Remedy = "Each line needs 32 random bytes in base64, as 'openssl rand -base64 32' prints them.";
        var keys = new List<byte[]>();
        foreach ((int index, string line) in ReadLines(file).Select(line => line.Trim()).Index())
        {
            byte[] key = new byte[KeyBytes];
            if (line.Length > 0 && line[0] != '#')
            {
                keys.Add(
                    Convert.TryFromBase64String(line, key, out int length) && length == KeyBytes
                        ? key
                        : throw new IOException($"Line {index + 1} of the key file {file} is no key. {Remedy}")
                );
            }
        }

        return keys.Count > 0 ? new ArchiveKeys(keys) : throw new IOException($"The key file {file} has no key. {Remedy}");
    }

    /// <summary>Returns the same keys, with one of them as the <see cref="Current"/> one if it is among them.</summary>
    internal ArchiveKeys Preferring(ulong id) => new([.. keys.OrderBy(key => IdOf(key) != id)]);

    internal byte[]? Find(ulong id) => keys.FirstOrDefault(key => IdOf(key) == id);

    private static string[] ReadLines(string file)
    {
        try
        {
            using StreamReader reader = File.OpenText(file);
            char[] text = new char[MaxFileBytes];
            return new string(text, 0, reader.ReadBlock(text)).Split('\n');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"The key file {file} cannot be read: {e.Message}", e);
        }
    }
}

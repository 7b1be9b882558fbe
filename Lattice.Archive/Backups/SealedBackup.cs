using System.Globalization;
using System.Security.Cryptography;
using Lattice.Archive.Format;

namespace Lattice.Archive.Backups;

/// <summary>
/// A backup file as a head and numbered parts in envelopes (<c>docs/internals/archive.md</c>). Each part is bound to the head and its
/// number, and the last one is empty. So no part can be left out, moved or taken from another backup.
/// </summary>
public sealed class SealedBackup
{
    internal const int HeadBytes = 22;
    internal const int PartBytes = 8 << 20;

    // "LTBK", version, whether it is encrypted, random id.
    private const byte Version = 1;
    private const int VersionAt = 4;
    private const int EncryptedAt = 5;
    private const int IdAt = 6;

    private SealedBackup(byte[] head) => Head = head;

    internal byte[] Head { get; }

    public bool IsEncrypted => Head[EncryptedAt] != 0;

    internal string Id => Convert.ToHexStringLower(Head.AsSpan(IdAt));

    /// <summary>Whether a name has the form of an <see cref="Id"/>.</summary>
    internal static bool IsId(string name) => name.Length == 2 * (HeadBytes - IdAt) && name.All(char.IsAsciiHexDigitLower);

    internal static SealedBackup New(bool isEncrypted) =>
        new([.. "LTBK"u8, Version, (byte)(isEncrypted ? 1 : 0), .. RandomNumberGenerator.GetBytes(HeadBytes - IdAt)]);

    /// <summary>Returns null if the bytes are no head.</summary>
    /// <exception cref="ArchiveException">It is of a later version.</exception>
    internal static SealedBackup? Parse(byte[] head) =>
        head.Length != HeadBytes || !head.AsSpan().StartsWith("LTBK"u8) ? null
        : head[VersionAt] == Version ? new SealedBackup(head)
        : throw new ArchiveException($"It has format {head[VersionAt]}, but this version of Lattice reads format {Version}.");

    internal ArraySegment<byte> Seal(long number, ReadOnlySpan<byte> content, ArchiveKeys keys) =>
        Envelope.Seal(content, PlaceOf(number), IsEncrypted ? keys.Current : null, compress: false);

    /// <param name="part">Null for a missing one.</param>
    /// <exception cref="ArchiveException">The part is missing or does not open.</exception>
    public ReadOnlyMemory<byte> Open(long number, byte[]? part, ArchiveKeys keys)
    {
        try
        {
            return Envelope.Open(part ?? throw new InvalidDataException("is missing"), PlaceOf(number), IsEncrypted ? keys : null);
        }
        catch (InvalidDataException e)
        {
            throw new ArchiveException($"Its part {number} {e.Message}.", e);
        }
    }

    private string PlaceOf(long number) => string.Create(CultureInfo.InvariantCulture, $"backup/{Convert.ToHexStringLower(Head)}/{number}");

    /// <summary>Returns the backup file that the parts contain. It opens them again for each pass.</summary>
    public BackupFile AsFile(string address, IEnumerable<byte[]> parts, ArchiveKeys keys) =>
        new(address, () => new SealedReader(this, parts, keys));
}

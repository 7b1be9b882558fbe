using System.Security.Cryptography;
using System.Text;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Builds readable keys whose parts are separated by slashes: <c>SERVICE/state/STATE/GRAIN</c>. Different parts give different
/// keys, because slashes within names are escaped. The grain comes last and is not escaped.
/// </summary>
internal static class RecordKey
{
    /// <summary>Default limit of a cluster for keys.</summary>
    public const int MaxBytes = 1024;

    /// <summary>Length of the hash that replaces the end of a key that is too long.</summary>
    public const int HashLength = 2 * SHA256.HashSizeInBytes;

    // Space for braces and the name of a record after PrefixOfSlot.
    private const int LongestSuffix = 32;

    /// <summary>Builds the beginning of keys. It ends with a slash.</summary>
    public static byte[] Prefix(params ReadOnlySpan<string> names)
    {
        var prefix = new StringBuilder();
        foreach (string name in names)
        {
            prefix.Append(Escape(name)).Append('/');
        }

        return Encoding.UTF8.GetBytes(prefix.ToString());
    }

    /// <summary>
    /// Builds the key of a grain's record. If it is too long, a hash replaces the part after the prefix. The hash has no slash,
    /// so it differs from all other keys.
    /// </summary>
    /// <param name="prefix">Beginning of the key, from <see cref="Prefix"/>.</param>
    /// <param name="grain">Id of the grain: <c>TYPE/KEY</c>.</param>
    /// <param name="name">Name of the grain's record, if it has several.</param>
    public static byte[] Of(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> grain, string? name = null)
    {
        byte[] key = name is null ? [.. prefix, .. grain] : [.. prefix, .. Encoding.UTF8.GetBytes(Escape(name)), (byte)'/', .. grain];
        return key.Length <= MaxBytes ? key : [.. prefix, .. Hash(key.AsSpan(prefix.Length))];
    }

    /// <summary>
    /// Builds the beginning of the keys of several records of a grain, which one command can change: <c>PREFIX{NAME/GRAIN}/</c>.
    /// </summary>
    /// <param name="prefix">Beginning of the keys, from <see cref="Prefix"/>.</param>
    /// <param name="grain">Id of the grain: <c>TYPE/KEY</c>.</param>
    /// <param name="name">Name of the grain's records.</param>
    public static byte[] PrefixOfSlot(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> grain, string name)
    {
        byte[] owner = [.. Prefix(name), .. grain];
        if (prefix.Length + owner.Length > MaxBytes - LongestSuffix)
        {
            owner = Hash(owner);
        }

        return [.. prefix, (byte)'{', .. owner, .. "}/"u8];
    }

    private static byte[] Hash(ReadOnlySpan<byte> part) => Encoding.ASCII.GetBytes(Convert.ToHexStringLower(SHA256.HashData(part)));

    // A brace would change the slot.
    private static string Escape(string name) =>
        name.Replace("%", "%25", StringComparison.Ordinal)
            .Replace("/", "%2F", StringComparison.Ordinal)
            .Replace("{", "%7B", StringComparison.Ordinal)
            .Replace("}", "%7D", StringComparison.Ordinal);
}

using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace Lattice.Node.Admission;

/// <summary>
/// Creates and hashes access tokens. A token has 256 random bits, so guessing is infeasible. A fast hash is therefore as secure
/// as a slow one, and costs little per call.
/// </summary>
public static class AccessToken
{
    private const string Prefix = "lattice_";
    private const int SecretBytes = 32;

    /// <summary>Creates a token.</summary>
    public static string Create() => Prefix + Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(SecretBytes));

    /// <summary>Returns the hash that is stored instead of the token.</summary>
    public static string HashOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}

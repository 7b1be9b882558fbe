using System.Net;
using System.Text;

namespace Lattice.Node.LifeCycle;

/// <summary>
/// Recognizes the records of Orleans' membership and grain directory, by which a silo finds and calls other silos. A copy of a cluster
/// must not have them, or its applications would join those of the original. Values count too: <c>club/members/ann</c> may be any
/// program's key.
/// </summary>
internal static class SiloPointers
{
    public static bool Contains(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        Contains(Encoding.Latin1.GetString(key).Split('/'), value);

    /// <param name="key">The parts of the key between its slashes.</param>
    public static bool Contains(string[] key, ReadOnlySpan<byte> value) =>
        key switch
        {
            [_, "members", _] => value.StartsWith("{\"format\":"u8) && value.IndexOf("\"silos\":["u8) >= 0,
            [_, "directory", _, _, ..] => value.StartsWith("{\"grain\":"u8) && value.IndexOf("\"activation\":"u8) >= 0,
            [_, "directory-cleanup", _, var silo] => IsSilo(silo),
            _ => false,
        };

    /// <summary>Whether a name has the form ADDRESS:PORT@GENERATION.</summary>
    public static bool IsSilo(string name) => name.Split('@') is [var endpoint, _] && IPEndPoint.TryParse(endpoint, out _);
}

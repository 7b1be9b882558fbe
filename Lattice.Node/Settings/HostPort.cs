using System.Globalization;
using System.Net;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Settings;

/// <summary>Parses and formats addresses of the form <c>host:port</c>. IPv6 hosts are in brackets.</summary>
public static class HostPort
{
    /// <summary>Highest port number.</summary>
    public const int MaxPort = NetworkAddress.MaxPort;

    /// <summary>Treats spellings of one address as equal, such as <c>localhost:1</c> and <c>127.0.0.1:1</c>.</summary>
    internal static EqualityComparer<string> Comparer { get; } =
        EqualityComparer<string>.Create(
            static (a, b) => Normalize(a!) == Normalize(b!),
            static address => Normalize(address).GetHashCode(StringComparison.Ordinal)
        );

    /// <summary>Parses an address.</summary>
    /// <exception cref="FormatException">The text is not an address.</exception>
    public static (string Host, int Port) Parse(string address) =>
        TryParse(address, out string host, out int port) ? (host, port) : throw new FormatException($"'{address}' is not host:port.");

    /// <summary>Formats an address.</summary>
    public static string Format(string host, int port) =>
        host.Contains(':', StringComparison.Ordinal)
            ? string.Create(CultureInfo.InvariantCulture, $"[{host}]:{port}")
            : string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");

    /// <summary>Parses an address. Returns false if the text is not an address.</summary>
    public static bool TryParse(string address, out string host, out int port)
    {
        (host, port) = NetworkAddress.TryParse(address) ?? new NetworkAddress("", 0);
        bool isWrongIp = host.All(c => c == '.' || char.IsAsciiDigit(c)) && !IPAddress.TryParse(host, out _);
        return !isWrongIp && Uri.CheckHostName(host) != UriHostNameType.Unknown;
    }

    /// <summary>Returns the same text for all spellings of an address. Other texts stay as they are.</summary>
    private static string Normalize(string address)
    {
        if (!TryParse(address, out string host, out int port))
        {
            return address;
        }

        host = host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? "127.0.0.1" : host;
        return Format(IPAddress.TryParse(host, out IPAddress? ip) ? ip.ToString() : host.ToLowerInvariant(), port);
    }
}

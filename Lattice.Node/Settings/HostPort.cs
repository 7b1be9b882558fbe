using System.Globalization;
using Lattice.Protocol.Streams;

namespace Lattice.Silo.Configuration;

/// <summary>Parses and formats addresses of the form <c>host:port</c>. IPv6 hosts are in brackets.</summary>
public static class HostPort
{
    /// <summary>Highest port number.</summary>
    public const int MaxPort = NetworkAddress.MaxPort;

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
        return Uri.CheckHostName(host) != UriHostNameType.Unknown;
    }
}

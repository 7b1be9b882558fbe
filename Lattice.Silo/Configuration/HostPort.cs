using System.Globalization;
using System.Net;

namespace Lattice.Silo.Configuration;

/// <summary>Parses and formats addresses of the form <c>host:port</c>. IPv6 hosts are in brackets.</summary>
public static class HostPort
{
    /// <summary>Highest port number.</summary>
    public const int MaxPort = 65_535;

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
        int colon = address.LastIndexOf(':');
        host = colon > 0 ? address[..colon].Trim('[', ']') : "";
        port = 0;
        return host.Length > 0
            && Uri.CheckHostName(host) != UriHostNameType.Unknown
            && int.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port)
            && port is >= 1 and <= MaxPort;
    }

    /// <summary>Returns an end point whose name, if any, is resolved at each connection.</summary>
    internal static EndPoint EndPointOf(string address)
    {
        (string host, int port) = Parse(address);
        return IPAddress.TryParse(host, out IPAddress? ip) ? new IPEndPoint(ip, port) : new DnsEndPoint(host, port);
    }
}

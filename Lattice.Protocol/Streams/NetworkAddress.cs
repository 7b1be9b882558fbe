using System.Globalization;
using System.Net;

namespace Lattice.Protocol.Streams;

/// <summary>An address of the form <c>host:port</c>. In its text, an IPv6 host is in brackets.</summary>
internal readonly record struct NetworkAddress(string Host, int Port)
{
    public const int MaxPort = 65_535;

    /// <summary>Returns null unless the text has a host and a valid port. The host is not checked.</summary>
    public static NetworkAddress? TryParse(string text)
    {
        int colon = text.LastIndexOf(':');
        string host = text[..Math.Max(0, colon)].Trim('[', ']');
        bool hasPort = int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port);
        return host.Length > 0 && hasPort && port is >= 1 and <= MaxPort ? new NetworkAddress(host, port) : null;
    }

    /// <exception cref="FormatException">The text is not an address.</exception>
    public static NetworkAddress Parse(string text) => TryParse(text) ?? throw new FormatException($"'{text}' is not host:port.");

    /// <summary>Returns an end point whose name, if it has one, is resolved at each connection.</summary>
    public EndPoint ToEndPoint() => IPAddress.TryParse(Host, out IPAddress? ip) ? new IPEndPoint(ip, Port) : new DnsEndPoint(Host, Port);
}

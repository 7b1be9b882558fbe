using System.Net;

namespace Lattice.Node.Settings;

/// <summary><c>[network] proxies</c>: addresses and networks, separated by commas.</summary>
public static class ProxyList
{
    /// <summary>Returns the valid entries. <see cref="Check"/> has refused a configuration with others.</summary>
    public static IPNetwork[] Parse(string list) => [.. Split(list).Select(ParseEntry).OfType<IPNetwork>()];

    public static void Check(string list, Action<string, string> error)
    {
        foreach (string entry in Split(list).Where(entry => ParseEntry(entry) is null))
        {
            error("network.proxies", $"\"{entry}\" is no IP address or network; write entries such as \"10.0.0.5\" or \"10.0.1.0/24\".");
        }
    }

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static IPNetwork? ParseEntry(string entry)
    {
        if (IPNetwork.TryParse(entry, out IPNetwork network))
        {
            return network;
        }

        // .NET would also take "10.0.5" and "8080" for addresses.
        bool isComplete = entry.AsSpan().Count('.') == 3 || entry.Contains(':', StringComparison.Ordinal);
        return isComplete && IPAddress.TryParse(entry, out IPAddress? address)
            ? new IPNetwork(address, 8 * address.GetAddressBytes().Length)
            : null;
    }
}

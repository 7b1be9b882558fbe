using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[http]</c></summary>
/// <param name="Address">host:port of the HTTP API; empty: it is off.</param>
/// <param name="Hosts">Further host names under which it is reached, separated by commas.</param>
public sealed record HttpSettings(string Address, string Hosts)
{
    internal static HttpSettings Off { get; } = new("", "");

    public IEnumerable<string> HostNames => Hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            new(
                "http",
                "address",
                SettingKind.Address,
                (_, _) => "",
                "Address at which the node serves the HTTP API for records, for example \"127.0.0.1:8101\". It uses the tokens and the "
                    + "TLS of the gateway. Empty: the API is off."
            )
            {
                MayBeEmpty = true,
            },
            Optional(
                "http",
                "hosts",
                "Host names under which callers without a token and without TLS reach any HTTP port of the node, also that of the metrics, "
                    + "separated by commas. IP addresses, localhost and the node's own names are always accepted. Other names could be "
                    + "those of a foreign web page."
            ),
        ];

    public void Check(IEnumerable<string> otherAddresses, Action<string, string> error)
    {
        if (Address.Length > 0 && otherAddresses.Contains(Address, HostPort.Comparer))
        {
            error("http.address", $"{Address} is already in use; every address must be unique.");
        }

        foreach (string name in HostNames.Where(name => Uri.CheckHostName(name) == UriHostNameType.Unknown))
        {
            error("http.hosts", $"\"{name}\" is no host name; write names such as \"lattice.example.org\", without a port or a wildcard.");
        }
    }
}

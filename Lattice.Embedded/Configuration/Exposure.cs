using System.Net;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>The rule that a node which other machines can reach needs tokens, unless the operator has made it insecure.</summary>
internal static class Exposure
{
    /// <summary>Returns why the node may not start; null if it may.</summary>
    /// <remarks>The address of the metrics does not count. There, other machines get only metrics and health.</remarks>
    public static string? FindRefusal(NodeSettings settings) =>
        FindRefusal(settings, [settings.Self.Address, GatewayOf(settings), settings.Http.Address, settings.Etcd.Address]);

    /// <summary>Returns why a node may not listen at these addresses; null if it may. Empty addresses are off.</summary>
    public static string? FindRefusal(NodeSettings settings, IEnumerable<string> addresses)
    {
        if (!settings.Security.ServesOnlyOwnUser || addresses.FirstOrDefault(IsReachable) is not { } reachable)
        {
            return null;
        }

        var names = SettingNames.Of(settings);
        return $"Node {settings.Node} does not start without tokens, because other machines can reach it at {reachable}. Either secure "
            + $"the cluster: 'lattice cert init' creates the files that {names.InTable("security.tokens_file")} and the other keys of that "
            + $"table name. Or set {names.InTable("security.insecure")} = true, which lets these machines read, "
            + "change and delete everything.";
    }

    /// <summary>Returns the address at which the gateway listens.</summary>
    public static string GatewayOf(NodeSettings settings) =>
        settings.HasGatewayOnAllAddresses ? HostPort.Format("0.0.0.0", HostPort.Parse(settings.Self.Gateway).Port) : settings.Self.Gateway;

    /// <summary>Whether other machines can reach a listener. A name that cannot be resolved yet counts as reachable.</summary>
    public static bool IsReachable(string address)
    {
        if (address.Length == 0)
        {
            return false;
        }

        string host = HostPort.Parse(address).Host;
        return IPAddress.TryParse(host, out IPAddress? literal) ? !IPAddress.IsLoopback(literal) : !LoopbackNameCheck.IsLoopback(host);
    }
}

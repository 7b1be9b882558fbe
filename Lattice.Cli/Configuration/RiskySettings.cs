using Lattice.Protocol.Streams;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Configuration;

/// <summary>Valid settings that give up a guarantee, or have no effect. A check before production has to name them.</summary>
internal static class RiskySettings
{
    public static IEnumerable<string> Warnings(NodeSettings settings)
    {
        if (!settings.Storage.SyncOnWrite)
        {
            yield return "storage.sync_on_write: false can lose acknowledged writes when machines lose power. Use it only for tests.";
        }

        if (!settings.Verification.Enabled)
        {
            yield return "verification.enabled: with false, this node's data is not compared with that of the other nodes.";
        }

        if (settings.Verification.AllowDrills)
        {
            yield return "verification.allow_drills: 'lattice admin drill' can damage this node's data on purpose. Use it only for tests.";
        }

        if (settings.Verification.RebuildsOnDivergence && settings.Cluster.Peers.Count < 3)
        {
            yield return "verification.on_divergence: \"rebuild\" has no effect with fewer than three nodes. A diverged node stops.";
        }

        var ephemeral = EphemeralPorts.OfThisMachine();
        foreach ((string key, string address) in new[] { ("address", settings.Self.Address), ("gateway", settings.Self.Gateway) })
        {
            if (ephemeral.Contain(NetworkAddress.Parse(address).Port))
            {
                yield return $"cluster.peers.{key}: {address} has one of this machine's ephemeral ports, {ephemeral}. An outgoing "
                    + $"connection can hold it, and the node then cannot start. Give {key} a port outside of that range.";
            }
        }
    }
}

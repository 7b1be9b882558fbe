using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Tokens;

/// <summary>Keeps a node from running without tokens or TLS if its cluster requires them.</summary>
internal sealed class ProtectionGuard(NodeInfo self, ReplicaHost host)
{
    /// <summary>Whether the node may still lack records of the system group that the cluster has had for long.</summary>
    private bool IsJoining =>
        !host.Catalog.IsBootstrapped || host.StatusOf(SystemCatalog.Group)?.Role is RaftRole.Learner or RaftRole.Recovering;

    /// <summary>Checks the node against its own data. Called before it listens.</summary>
    /// <exception cref="NodeStartException">It lacks a protection.</exception>
    public void ThrowIfUnprotected()
    {
        if (Check(Protection.Decode(host.Protections)) is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>
    /// Checks a node without its data against the peers. With a membership database, its silo would join before any of them greets it.
    /// </summary>
    /// <exception cref="NodeStartException">It lacks a protection.</exception>
    public async Task ThrowIfPeersRequireMoreAsync(IPeerConnector peers, TimeProvider time)
    {
        if (!IsJoining)
        {
            return;
        }

        Outcome[] answers = await PeerGreeting.AskAllAsync(self.Settings, peers, PeerRequest.Protections, default, time);
        if (Check(answers.SelectMany(answer => Protection.Decode(new SystemValue(0, answer.Result)))) is { } failure)
        {
            throw failure;
        }
    }

    /// <summary>Stops a running node that has applied a requirement which it does not meet.</summary>
    public void StopIfUnprotected()
    {
        if (Check(Protection.Decode(host.Protections)) is { } failure)
        {
            host.ReportFatal(failure);
        }
    }

    /// <summary>
    /// Stops a node that has lost its data together with the setting, before it receives any records. The log would tell it too late.
    /// </summary>
    /// <returns>Why the peer's connection is closed; null if it may continue.</returns>
    public string? StopIfUnprotected(PeerGreeting greeting)
    {
        if (Check(greeting.Requires ?? []) is not { } failure || !IsJoining)
        {
            return null;
        }

        host.ReportFatal(failure);
        return "its cluster requires a protection that this node lacks";
    }

    private NodeStartException? Check(IEnumerable<string> required)
    {
        string[] missing = [.. required.Except(self.Protections)];
        if (missing.Length == 0 || self.Settings.Security.AllowsDowngrade)
        {
            return null;
        }

        return new NodeStartException(
            $"The cluster requires {string.Join(" and ", missing)} in [security], and node {self.Node} does not have it. "
                + "The node does not run, because it would serve the cluster's records without that protection. "
                + "Set it as on the other nodes. To end the protection on purpose, set allow_downgrade = true in [security] of every node. "
                + "Its data is intact."
        );
    }
}

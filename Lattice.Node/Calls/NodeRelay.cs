using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Calls;

namespace Lattice.Node.Calls;

/// <summary>Passes the calls of a client to the node that they concern, and says what to do if it does not respond.</summary>
internal sealed class NodeRelay(NodeInfo self, PeerDirectory peers, ReplicaHost host)
{
    // Each call has a timeout of its own.
    private static readonly TimeSpan Unlimited = Timeout.InfiniteTimeSpan;

    public Task<bool> StopAsync(int node) =>
        peers.AskAsync(
            node,
            static async peer =>
            {
                await peer.Shutdown();
                return true;
            },
            Unlimited
        );

    public async Task<DrillReply> DrillAsync(int node, string kind, uint group, string who) =>
        await peers.AskAsync(node, peer => peer.Drill(kind, group, who), Unlimited)
        ?? new DrillReply(
            false,
            $"Node {node} did not respond, so it is unknown whether the fault was injected: see 'lattice status {node}'."
        );

    public Task<string?> AcknowledgeRebuildAsync(int node, string who) =>
        peers.AskAsync(node, peer => peer.AcknowledgeRebuild(who), Unlimited);

    public async Task<VerifyProgress> VerifyAsync(int node, bool begin) =>
        await peers.AskAsync(node, peer => peer.Verify(begin), Unlimited)
        ?? new VerifyProgress { Failure = $"Node {node} does not respond: see 'lattice status {node}'." };

    public async Task<BackupTicket> OpenBackupAsync(BackupOpenArguments backup)
    {
        // Until the upgrade is finalized, a machine may have no other command.
        if (!backup.RespectsKey && self.Settings.Archive.KeyFile.Length > 0 && host.Level >= FeatureLevels.EncryptedBackups)
        {
            return new BackupTicket
            {
                Refusal = "The cluster has an encryption key, which this version of the client may not use. Update it to 0.7.0 or later.",
            };
        }

        return await OpenBackupAsync(backup.Node, backup.Id, backup.Who, backup.Groups);
    }

    public async Task<BackupPart> ReadBackupAsync(int node, Guid id, long number) =>
        peers.Find(node) is { } peer
            ? await peer.BackupRead(id, number)
            : new BackupPart([], IsLast: true, $"Node {node} has become unreachable.");

    public async Task<bool> CloseBackupAsync(int node, Guid id, bool isWhole)
    {
        await (peers.Find(node)?.BackupClose(id, isWhole) ?? ValueTask.CompletedTask);
        return true;
    }

    private async Task<BackupTicket> OpenBackupAsync(int node, Guid id, string who, uint[]? groups) =>
        peers.Find(node) is { } peer ? await (groups is null ? peer.BackupOpen(id, who) : peer.BackupOpenGroups(id, who, groups))
        : groups is not null ? new BackupTicket { Refusal = $"Node {node} has become unreachable. Repeat the command." }
        : new BackupTicket
        {
            Refusal =
                $"Node {node} cannot be reached from node {self.Node}: it is not running, or not in this cluster "
                + "('lattice status'). Use 'lattice backup --cluster FILE', which reads the running nodes.",
        };
}

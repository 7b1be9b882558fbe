using System.Globalization;
using Lattice.Archive.Backups;
using Lattice.Core.Disk;
using Lattice.Core.Maintenance;
using Lattice.Core.Startup;

namespace Lattice.Node.LifeCycle;

/// <summary>
/// Refuses a backup or an archive that does not fit a node. Needs only their descriptions, so it runs before the long work.
/// </summary>
internal sealed class RestoreChecks(NodeSettings settings, IDisk disk, RestoreOptions options)
{
    /// <summary>Whether the node has been a member of a cluster.</summary>
    public bool HasIdentity => OwnCluster() is not null;

    /// <exception cref="RestoreException">It does not fit.</exception>
    public void RequireFit(BackupManifest manifest, string address)
    {
        string source = $"The backup {address}";
        RequireOwnDirectory();
        RequireName(manifest.Cluster, source);
        if (options.NewMembers && manifest.PartialNotice is { } notice)
        {
            throw Refused($"{address} cannot be restored with {(options.IsCopy ? "--copy" : "--new-members")}. {notice}");
        }

        // The advice to use the backup of another node holds only within one cluster.
        RequireId((options.IsCopy ? manifest.OfCopy(settings.Cluster.Name) : manifest).ClusterId, source);
        if (manifest.Node != settings.Node && !manifest.IsOfCluster && options is { Force: false, NewMembers: false })
        {
            throw Refused(
                $"{source} is of node {manifest.Node}, not of node {settings.Node}. "
                    + (manifest.PartialNotice ?? "The backups of all nodes of one cluster have the same data.")
                    + " If this node has none, repeat the command with --force to use this one."
            );
        }
    }

    /// <exception cref="RestoreException">It does not fit.</exception>
    public void RequireFit((string Name, ulong Id) cluster, string address)
    {
        string source = $"The archive {address}";
        RequireOwnDirectory();
        RequireName(cluster.Name, source);
        if (options.IsCopy && settings.Archive.Target.TrimEnd('/') == address.TrimEnd('/'))
        {
            throw Refused($"A copy must not write to {address}. Give it another [archive] target or none, and the source with --from.");
        }

        ulong id = options.IsCopy ? ClusterCopy.IdOf(cluster.Id, settings.Cluster.Name) : cluster.Id;
        RequireId(id.ToString("x16", CultureInfo.InvariantCulture), source);
    }

    /// <summary>Whether the data that the node has now is of the backup's cluster.</summary>
    public bool HasDataOf(BackupManifest manifest) => OwnCluster() == manifest.ClusterId;

    private void RequireOwnDirectory()
    {
        if (ReadIdentity() is { Node: var owner } && owner != settings.Node)
        {
            throw Refused(
                $"The data directory {settings.Storage.DataDirectory} belongs to node {owner}, not to node {settings.Node}. "
                    + $"Correct the node's id or its data directory. If node {owner} no longer needs that data, move the directory away."
            );
        }
    }

    private void RequireName(string name, string source)
    {
        if (options.IsCopy && name == settings.Cluster.Name)
        {
            throw Refused(
                $"{source} is of the cluster '{name}', and a copy needs a name of its own. Set [cluster] name in {settings.File}."
            );
        }

        if (!options.IsCopy && name != settings.Cluster.Name)
        {
            throw Refused(
                $"{source} is of the cluster '{name}', but node {settings.Node} belongs to '{settings.Cluster.Name}'. "
                    + "Use a backup of this cluster, or add --copy to make this cluster a copy of that one."
            );
        }
    }

    private void RequireId(string id, string source)
    {
        string data = settings.Storage.DataDirectory;
        if (options.Force || OwnCluster() is not { } own || own == id)
        {
            return;
        }

        throw Refused(
            options.IsCopy
                ? $"{data} has the data of another cluster ({own}). To replace it by the copy, repeat the command with --force."
                : $"{source} is of the cluster {id}, but {data} belongs to another one with the same name ({own}): the cluster was "
                    + "created again after the backup. To restore the backup on all nodes, repeat the command with --force."
        );
    }

    private string? OwnCluster() =>
        ReadIdentity() is { MayBootstrap: false } identity ? identity.ClusterId.ToString("x16", CultureInfo.InvariantCulture) : null;

    private NodeIdentity? ReadIdentity()
    {
        try
        {
            return NodeIdentity.Load(disk, settings.Storage.DataDirectory);
        }
        catch (NodeIdentityException)
        {
            // A damaged identity file must not prevent the restore that repairs the node.
            return null;
        }
    }

    private static RestoreException Refused(string why) => new($"{why} Nothing was changed.");
}

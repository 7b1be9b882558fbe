using System.Globalization;
using Lattice.Archive.Backups;
using Lattice.Client.Core.Applications;
using Lattice.Core.Snapshots;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

/// <summary>Keeps a restore from bringing erased grains back: it refuses, or lets the node wait for the list of erasures.</summary>
/// <param name="notices">Gets what the operator has to know.</param>
internal sealed class RestoredErasures(RestoreOptions options, bool hasArchive, List<string> notices)
{
    private const string NoList = "The backup does not list later erasures. If the cluster had an archive, give it with --from.";

    /// <summary>Returns whether the node has to wait for the list.</summary>
    /// <param name="carried">All withdrawals at hand.</param>
    /// <param name="hasOwnList">Whether they include the complete list of the node's former data.</param>
    /// <exception cref="RestoreException">The operator has not accepted the risk.</exception>
    public bool MustWait(SnapshotFileReader snapshot, BackupManifest backup, WithdrawalList carried, bool hasOwnList)
    {
        bool hasList = hasOwnList || options.ListedClusters.Contains(backup.ClusterId, StringComparer.Ordinal);
        string? lasting = options.UnreadList ?? DescribeForgotten(carried, backup.TakenAt);
        string? reason = lasting ?? (hasList ? null : NoList);
        if (reason is null || !HasGrains(snapshot))
        {
            return false;
        }

        string risk = $"{reason} So erased grains may come back.";
        bool mayGetList = lasting is null && !options.NewMembers;
        if (options.AllowsErased)
        {
            notices.Add($"{risk} Erase them again.");
        }
        else if (!mayGetList)
        {
            throw new RestoreException($"{risk} Nothing was changed. To go on, add --allow-erased, and erase them again.");
        }
        else if (options.Confirm is { } confirm && !hasArchive)
        {
            confirm($"{risk} Erase them again, unless the other nodes still serve.");
        }
        else
        {
            notices.Add(
                $"{reason} If you restore the whole cluster, it answers no client until it reaches its archive. "
                    + "Without one, start the nodes, run 'lattice admin resume --allow-erased', and repeat the erasures."
            );
            return true;
        }

        return false;
    }

    private static string? DescribeForgotten(WithdrawalList list, DateTimeOffset takenAt) =>
        list is { Erasures.Length: > 0, ForgottenUntil: { } until } && until >= takenAt
            ? string.Create(CultureInfo.InvariantCulture, $"The nodes no longer know the erasures until {until:u}.")
            : null;

    private static bool HasGrains(SnapshotFileReader snapshot) =>
        snapshot
            .Sections.SelectMany(section => snapshot.ReadRecords(section, default))
            .Any(found => ProviderRecords.ServiceOfData(found.Key.Span) is not null);
}

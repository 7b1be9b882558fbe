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
    private const string NoList = "The backup does not list later erasures. The cluster's archive does, if you give it with --from.";

    /// <summary>Returns the entry of <see cref="ListCoverage"/> for the restored list.</summary>
    /// <param name="carried">All withdrawals at hand.</param>
    /// <param name="hasOwnList">Whether they include the complete list of the node's former data.</param>
    /// <exception cref="RestoreException">The operator has not accepted the risk.</exception>
    public Withdrawal Check(SnapshotFileReader snapshot, BackupManifest backup, WithdrawalList carried, bool hasOwnList)
    {
        bool hasList = hasOwnList || options.Archived?.IsCompleteFor(backup.ClusterId) == true;
        string? lasting = options.UnreadList ?? DescribeForgotten(carried, backup.TakenAt);
        string? reason = lasting ?? (hasList ? null : NoList);
        if (reason is null || !HasGrains(snapshot))
        {
            return ListCoverage.Complete(backup.ClusterId);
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
            confirm($"{risk} Erase them again, unless another node has kept its data.");
        }
        else
        {
            notices.Add(
                $"{reason} So the node answers no client until it reaches the archive, or a node that has kept its data. "
                    + "If there is none, start the nodes, run 'lattice admin resume --allow-erased', and repeat the erasures."
            );
            return ListCoverage.Doubted(backup.ClusterId);
        }

        return ListCoverage.Complete(backup.ClusterId);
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

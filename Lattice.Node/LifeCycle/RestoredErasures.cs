using System.Globalization;
using Lattice.Client.Core.Applications;
using Lattice.Core.Snapshots;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

internal static class RestoredErasures
{
    /// <summary>Returns why a restore may bring erased grains back; null if it cannot.</summary>
    /// <param name="known">Null if neither the cluster's archive nor its former data is at hand.</param>
    public static string? DescribeUnknown(SnapshotFileReader snapshot, DateTimeOffset takenAt, WithdrawalList? known)
    {
        if (known is not null)
        {
            return known.Erasures.Length > 0 && known.ForgottenUntil >= takenAt
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"The nodes no longer know the grains that were erased until {known.ForgottenUntil:u}. Some may come back."
                )
                : null;
        }

        bool hasGrains = snapshot
            .Sections.SelectMany(section => snapshot.ReadRecords(section, default))
            .Any(found => ProviderRecords.ServiceOfData(found.Key.Span) is not null);
        return hasGrains
            ? "It is unknown here whether grains were erased after this backup, so they may come back. Add --from with the cluster's "
                + "archive, which lists them. So does any other node that has kept its data. Otherwise erase them again."
            : null;
    }
}

using System.Globalization;
using Lattice.Client.Core.Applications;
using Lattice.Core.Snapshots;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

internal static class RestoredErasures
{
    /// <summary>Returns why a restore may bring erased grains back; null if it cannot.</summary>
    /// <param name="known">Null if neither the cluster's archive nor its former data is at hand.</param>
    /// <param name="unread">See <see cref="RestoreOptions.UnreadList"/>.</param>
    public static string? DescribeUnknown(SnapshotFileReader snapshot, DateTimeOffset takenAt, WithdrawalList? known, string? unread)
    {
        string? reason = unread ?? DescribeGap(takenAt, known);
        return reason is not null && HasGrains(snapshot) ? $"{reason} So erased grains may come back." : null;
    }

    /// <summary>A node that is restored alone from a backup goes on, because it gets the list from the other members.</summary>
    /// <exception cref="RestoreException">The operator has not accepted the risk.</exception>
    public static void Report(string unknown, RestoreOptions options, List<string> notices)
    {
        if (options.AllowsErased)
        {
            notices.Add($"{unknown} Erase them again.");
        }
        else if (options.NewMembers || options.IsReplay)
        {
            throw new RestoreException($"{unknown} Nothing was changed. To go on, add --allow-erased, and erase them again.");
        }
        else
        {
            (options.Confirm ?? notices.Add)($"{unknown} Erase them again, unless another node or the archive still has the list.");
        }
    }

    private static string? DescribeGap(DateTimeOffset takenAt, WithdrawalList? known) =>
        known switch
        {
            null => "The backup does not list later erasures. The cluster's archive does, if you give it with --from.",
            { Erasures.Length: > 0, ForgottenUntil: { } until } when until >= takenAt => string.Create(
                CultureInfo.InvariantCulture,
                $"The nodes no longer know the erasures until {until:u}."
            ),
            _ => null,
        };

    private static bool HasGrains(SnapshotFileReader snapshot) =>
        snapshot
            .Sections.SelectMany(section => snapshot.ReadRecords(section, default))
            .Any(found => ProviderRecords.ServiceOfData(found.Key.Span) is not null);
}

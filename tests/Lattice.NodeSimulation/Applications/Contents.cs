using System.Collections.Immutable;

namespace Lattice.NodeSimulation.Applications;

/// <summary>What the applications have written: transfers by their numbers, and the highest value of the counter in etcd's keys.</summary>
internal sealed record Contents(ImmutableSortedSet<int> Transfers, long Count)
{
    public static Contents None { get; } = new([], 0);
}

/// <summary>A period, as what had been acknowledged at its beginning, and what had been sent at its end.</summary>
internal sealed record Period(Contents Acknowledged, Contents Sent)
{
    /// <summary>Returns why the cluster cannot have had these contents in the period; null if it can.</summary>
    public string? Contradict(Contents found) =>
        Acknowledged.Transfers.Except(found.Transfers) is [var lost, ..] ? $"transfer {lost} is lost"
        : found.Transfers.Except(Sent.Transfers) is [var alien, ..] ? $"transfer {alien} is of another time"
        : found.Count < Acknowledged.Count || found.Count > Sent.Count
            ? $"etcd's counter is {found.Count}, not {Acknowledged.Count} to {Sent.Count}"
        : null;
}

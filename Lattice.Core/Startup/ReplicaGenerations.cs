using System.Collections.Immutable;
using System.Globalization;

namespace Lattice.Core.Startup;

/// <summary>
/// Counts how often a node has deleted its replica of each group, and created it again. The generation is odd while the replica is
/// deleted. It is a part of the replica's incarnation, so a new replica is never taken for the one whose votes and entries it lacks.
/// </summary>
internal sealed class ReplicaGenerations(ImmutableSortedDictionary<uint, uint> generations)
{
    public static ReplicaGenerations None { get; } = new(ImmutableSortedDictionary<uint, uint>.Empty);

    public uint Of(uint group) => generations.GetValueOrDefault(group);

    public bool IsDeleted(uint group) => Of(group) % 2 == 1;

    public ReplicaGenerations Next(uint group) => new(generations.SetItem(group, Of(group) + 1));

    /// <summary>Reads the result of <see cref="ToString"/>; null if it is malformed.</summary>
    public static ReplicaGenerations? TryParse(string text)
    {
        var generations = ImmutableSortedDictionary.CreateBuilder<uint, uint>();
        foreach (string pair in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                pair.Split(':') is not [var first, var second]
                || !uint.TryParse(first, CultureInfo.InvariantCulture, out uint group)
                || !uint.TryParse(second, CultureInfo.InvariantCulture, out uint generation)
            )
            {
                return null;
            }

            generations[group] = generation;
        }

        return generations.Count == 0 ? None : new ReplicaGenerations(generations.ToImmutable());
    }

    public override string ToString() => string.Join(' ', generations.Select(pair => $"{pair.Key}:{pair.Value}"));
}

using System.Runtime.CompilerServices;
using Lattice.Orleans.Json;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Carries the values that a state keeps for other versions from its read to its next write. The ETag is the only object that takes this
/// way: a grain may replace its state, and Orleans' providers of journals write through a new <see cref="IGrainState{T}"/>.
/// </summary>
internal static class KeptByETag
{
    private static readonly ConditionalWeakTable<string, StateObjects> Kept = [];

    public static StateObjects? Find(string? etag) => etag is not null && Kept.TryGetValue(etag, out StateObjects? kept) ? kept : null;

    /// <summary>Returns the text of an ETag.</summary>
    public static string? Attach(StateETag etag, StateObjects? kept)
    {
        if (kept is null)
        {
            return etag.ToString();
        }

        // .NET shares the texts of small numbers.
        string own = new(etag.ToString().AsSpan());
        Kept.Add(own, kept);
        return own;
    }
}

namespace Lattice.Core.Upgrade;

/// <summary>Range of feature levels at which a binary works.</summary>
/// <param name="Oldest">Lowest level. The previous version supports it, too, so that both can run in one cluster.</param>
/// <param name="Newest">Highest level.</param>
public readonly record struct LevelRange(int Oldest, int Newest)
{
    /// <summary>Whether data of a level has to be raised. Level 0 is that of a new cluster.</summary>
    internal bool IsAbove(int level) => level > 0 && level < Oldest;
}

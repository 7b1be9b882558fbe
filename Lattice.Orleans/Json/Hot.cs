using System.Runtime.CompilerServices;

namespace Lattice.Orleans.Json;

internal static class Hot
{
    /// <summary>
    /// For the methods that run for each value of a state. A package has no precompiled code, so they would be several times slower during
    /// a silo's first writes.
    /// </summary>
    public const MethodImplOptions Path = MethodImplOptions.AggressiveOptimization;
}

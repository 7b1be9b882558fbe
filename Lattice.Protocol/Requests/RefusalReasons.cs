using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

internal static class RefusalReasons
{
    /// <summary>
    /// Whether the request may succeed shortly. A new cluster of version 0.6.0 raises its feature level in its first seconds.
    /// </summary>
    public static bool IsTransient(this RefusalReason reason) =>
        reason is RefusalReason.WrongGroup or RefusalReason.Busy or RefusalReason.FeatureLevel;
}

namespace Lattice.Embedded.Security;

/// <summary>
/// Distinguishes calls from outside the cluster, which arrive through a gateway, from calls inside it. External callers have the
/// grain id of a client: <see cref="ClientFrameInspector"/> rejects all other senders at the gateway. Calls that a silo makes
/// outside of a grain also have a client's id, but with a prefix that external clients cannot use.
/// </summary>
internal static class ExternalCaller
{
    /// <summary>Prefix that Orleans gives the keys of silos' own clients.</summary>
    public static ReadOnlySpan<byte> MarkOfSilos => "hosted-"u8;

    /// <summary>Whether the caller is outside the cluster.</summary>
    public static bool Is(GrainId source) => source.IsClient() && !source.Key.AsSpan().StartsWith(MarkOfSilos);
}

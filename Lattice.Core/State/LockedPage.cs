using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>The keys of a page that cannot be read now.</summary>
/// <param name="To">Exclusive; empty for no end.</param>
internal sealed record LockedPage(byte[] From, byte[] To)
{
    public bool Contains(ReadOnlySpan<byte> key) =>
        key.SequenceCompareTo(From) >= 0
        && (To.Length == 0 || key.SequenceCompareTo(To) < 0)
        && SystemKeys.IsSystem(key) == SystemKeys.IsSystem(From);
}

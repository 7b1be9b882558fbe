using Lattice.Protocol.Changes;

namespace Lattice.Client.Core.Watches;

/// <summary>
/// Changes of only the expiry, which exports follow. Applications' watches do not get them, so they are no members of the public enums.
/// <see cref="Change.Record"/> of such a change has the record's revision and its new expiry, but no value.
/// </summary>
internal static class ExpiryChanges
{
    public const ChangeKind Kind = (ChangeKind)StoredChangeKind.NewExpiry;
    public const WatchOptions Option = (WatchOptions)(1 << 16);
}

using System.Security.Cryptography;
using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Erasures;

/// <summary>Erased grains and streams. They are named by hashes, because an id is often an address or a name. Immutable.</summary>
internal sealed class ErasedData(IEnumerable<string> hashes)
{
    private readonly HashSet<string> _hashes = [.. hashes];

    public static ErasedData None { get; } = new([]);

    public IReadOnlySet<string> Hashes => _hashes;

    public bool IsEmpty => _hashes.Count == 0;

    public static string OfGrain(string service, string grain) => Hash(service, "grain", grain);

    public static string OfStream(string service, StreamName stream) => Hash(service, "stream", $"{stream}");

    /// <summary>Stands for the streams with a key, in all namespaces.</summary>
    public static string OfStreamKey(string service, string key) => Hash(service, "key", key);

    public bool Contains(RecordOwner? owner) =>
        owner is not null
        && (
            (owner.Grain is { } grain && ContainsGrain(owner.Service, grain))
            || (owner.Stream is { } stream && ContainsStream(owner.Service, stream))
        );

    public bool ContainsGrain(string service, string grain) => _hashes.Contains(OfGrain(service, grain));

    public bool ContainsStream(string service, StreamName stream) =>
        _hashes.Contains(OfStreamKey(service, stream.Key)) || _hashes.Contains(OfStream(service, stream));

    /// <summary>Returns what remains of a record's value; null if the whole record is erased.</summary>
    public ReadOnlyMemory<byte>? RestOf(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> value)
    {
        RecordOwner? owner = IsEmpty ? null : RecordOwner.Of(key, value.Span);
        if (Contains(owner))
        {
            return null;
        }

        bool isWholeState = owner?.Kind == OwnedKind.Subscriptions && StateValue.PartsOf(value) == 0 && !StateValue.IsCleared(value);
        return
            isWholeState
            && StateParts.TryJoin(new LatticeRecord(value, Revision: 0, ExpiresAt: null), []) is { } state
            && new SubscriberList(state).Remove(this, owner!.Service) is { } rest
            ? StateValue.Of(rest, parts: 0, StateValue.IdOf(value) ?? StateValue.NewId(), isCompressed: false)
            : value;
    }

    private static string Hash(string service, string kind, string name) =>
        Convert.ToHexStringLower(SHA256.HashData([.. RecordKey.Prefix(service, kind), .. Encoding.UTF8.GetBytes(name)]));
}

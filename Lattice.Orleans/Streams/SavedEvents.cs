using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Lattice.Client;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.Streams;

/// <summary>An event that is saved beside a state, until an <see cref="OutboxRelay"/> moves it to its queue.</summary>
internal sealed record SavedEvent(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>
/// Keys of the saved events of a queue: <c>SERVICE/streams/outbox/PROVIDER/QUEUE/{TAG}STATE/NUMBER-ID</c>. The tag is that of the state's
/// slot, and STATE a hash of its key. The numbers order the events of a state. The random id keeps a key from being used twice.
/// </summary>
/// <param name="prefix">Beginning of all of them.</param>
internal sealed class SavedEvents(byte[] prefix)
{
    private const int Digits = 16;
    private const int NameLength = Digits + 1 + Digits;

    /// <summary>Returns the beginning of the keys of a state's events.</summary>
    public byte[] PrefixOf(ReadOnlySpan<byte> stateKey) =>
        [.. prefix, .. SlotTags.Beside(stateKey), .. Hex(XxHash3.HashToUInt64(stateKey)), (byte)'/'];

    public static byte[] NewKey(byte[] statePrefix, ulong number) =>
        [.. statePrefix, .. Hex(number), (byte)'-', .. Hex((ulong)Random.Shared.NextInt64())];

    public static ulong NumberOf(SavedEvent saved) =>
        ulong.Parse(saved.Key.Span[^NameLength..][..Digits], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    /// <summary>Reads the events of a state, in their order.</summary>
    public static ValueTask<SavedEvent[]> ReadAsync(ILatticeClient lattice, byte[] statePrefix, CancellationToken cancellation) =>
        lattice
            .ScanAsync(statePrefix, KeyRange.Prefix(statePrefix).To, cancellation: cancellation)
            .Select(found => new SavedEvent(found.Key, found.Record.Value))
            .ToArrayAsync(cancellation);

    /// <summary>Returns the prefix of each state that has events. This asks every group.</summary>
    public IAsyncEnumerable<byte[]> FindStatesAsync(ILatticeClient lattice, CancellationToken cancellation) =>
        lattice
            .ScanAsync(prefix, KeyRange.Prefix(prefix).To, keysOnly: true, cancellation: cancellation)
            .Where(found => found.Key.Length > prefix.Length + NameLength)
            .Select(found => found.Key[..^NameLength].ToArray())
            .DistinctBy(Convert.ToHexString);

    private static byte[] Hex(ulong number) => Encoding.ASCII.GetBytes(number.ToString("x16", CultureInfo.InvariantCulture));
}

using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Connections;

/// <summary>The methods of <see cref="RecordKey"/> for Orleans' id of a grain.</summary>
internal static class GrainKeys
{
    /// <inheritdoc cref="RecordKey.Of"/>
    public static byte[] Of(ReadOnlySpan<byte> prefix, GrainId grain, string? name = null) => RecordKey.Of(prefix, Encode(grain), name);

    /// <inheritdoc cref="RecordKey.PrefixOfSlot"/>
    public static byte[] PrefixOfSlot(ReadOnlySpan<byte> prefix, GrainId grain, string name) =>
        RecordKey.PrefixOfSlot(prefix, Encode(grain), name);

    private static byte[] Encode(GrainId grain) => [.. grain.Type.AsSpan(), (byte)'/', .. grain.Key.AsSpan()];

    /// <summary>Returns the key of the record that says which versions of a transactional state are valid.</summary>
    public static byte[] HeaderOfTransactionalState(byte[] prefixOfSlot) => [.. prefixOfSlot, .. "header"u8];

    public static byte[] PrefixOfJournal(string service, GrainId grain) =>
        PrefixOfSlot(RecordKey.Prefix(service, Folders.Journals), grain, "events");

    /// <summary>Returns the key of the record <c>GENERATION VERSION</c>.</summary>
    public static byte[] HeadOfJournal(byte[] prefixOfJournal) => [.. prefixOfJournal, .. "head"u8];

    /// <summary>Returns the key of the number of events that came from a log of LogStorage.</summary>
    public static byte[] InitialOfJournal(byte[] prefixOfJournal) => [.. prefixOfJournal, .. "initial"u8];
}

using System.Globalization;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Splits a state that exceeds the default limit of a record, 1 MiB. Its first record has the usual key. The others are in the same
/// slot, <c>SERVICE/state-parts/{KEY}/1</c> and so on, and one command writes all of them.
/// </summary>
/// <param name="prefix">Beginning of the keys of further records.</param>
internal sealed class StateParts(byte[] prefix)
{
    /// <summary>Longest part of a state in a record.</summary>
    public const int MaxBytes = 1_000_000;

    /// <summary>Returns the operations that write a state, and the number of further records.</summary>
    /// <param name="key">Key of the first record.</param>
    /// <param name="state">The serialized state.</param>
    /// <param name="compresses">Whether to compress it, if that makes it smaller.</param>
    /// <param name="timeToLive">Of all its records; null: they do not expire.</param>
    public (IReadOnlyList<Operation> Writes, int Parts) Write(
        byte[] key,
        ReadOnlyMemory<byte> state,
        bool compresses,
        TimeSpan? timeToLive = null
    )
    {
        ReadOnlyMemory<byte>? packed = compresses ? StateCompression.TryCompress(state.Span) : default(ReadOnlyMemory<byte>?);
        (state, bool isCompressed) = (packed ?? state, packed is not null);
        string id = StateValue.NewId();
        int parts = (state.Length - 1) / MaxBytes;
        if (parts is < 1 or > StateValue.MaxParts || !CanHaveParts(key))
        {
            // Small. Or too large, or with an unusual key: then the cluster reports its limit.
            return ([Operation.Put(key, StateValue.Of(state.Span, parts: 0, id, isCompressed), timeToLive)], 0);
        }

        return (
            [
                Operation.Put(key, StateValue.Of(state.Span[..MaxBytes], parts, id, isCompressed), timeToLive),
                .. Enumerable
                    .Range(1, parts)
                    .Select(part =>
                        Operation.Put(KeyOf(key, part), StateValue.Of(PartOf(state, part), parts, id, isCompressed), timeToLive)
                    ),
            ],
            parts
        );
    }

    /// <summary>Reads a state.</summary>
    /// <returns>The first record, null if there is none; and the serialized state, null if there is none.</returns>
    public async Task<(LatticeRecord? Record, ReadOnlyMemory<byte>? State)> ReadAsync(
        ILatticeClient lattice,
        byte[] key,
        CancellationToken cancellation
    ) =>
        await ReadAsync(lattice, key, await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false), cancellation)
            .ConfigureAwait(false);

    /// <summary>Reads the rest of a state whose first record is known. If it has changed since, this returns the newer one.</summary>
    /// <param name="lattice">The client.</param>
    /// <param name="key">Key of the first record.</param>
    /// <param name="record">The first record.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <param name="changed">Records that a watch has delivered with the first one. They are not read again.</param>
    public async ValueTask<(LatticeRecord? Record, ReadOnlyMemory<byte>? State)> ReadAsync(
        ILatticeClient lattice,
        byte[] key,
        LatticeRecord? record,
        CancellationToken cancellation,
        IReadOnlyDictionary<ReadOnlyMemory<byte>, LatticeRecord?>? changed = null
    )
    {
        while (record is not null && StateValue.PartsOf(record.Value) is > 0 and int parts)
        {
            LatticeRecord?[] further = await Task.WhenAll(FurtherKeysOf(key, record).Select(GetAsync)).ConfigureAwait(false);

            if (TryJoin(record, further) is { } whole)
            {
                return (record, whole);
            }

            LatticeRecord? present = await GetAsync(key).ConfigureAwait(false);
            record =
                present?.Revision != record.Revision
                    ? present
                    : throw new InvalidOperationException(
                        $"The state '{Encoding.UTF8.GetString(key)}' is incomplete: {parts} further records belong to it. "
                            + $"Restore the records with the prefix '{Encoding.UTF8.GetString(prefix)}' from a backup."
                    );
        }

        return record is not null && StateValue.StateOf(record.Value) is { } state
            ? (record, Expand(record, state))
            : (record, default(ReadOnlyMemory<byte>?));

        Task<LatticeRecord?> GetAsync(byte[] wanted) =>
            changed is not null && changed.TryGetValue(wanted, out LatticeRecord? known)
                ? Task.FromResult(known)
                : lattice.GetAsync(wanted, cancellation: cancellation);
    }

    /// <summary>Returns the serialized state in a first record and its further ones; null unless they are all of one write.</summary>
    public static ReadOnlyMemory<byte>? TryJoin(LatticeRecord first, LatticeRecord?[] further)
    {
        // Not the revision: after a restore, each record has another one.
        string? id = StateValue.IdOf(first.Value);
        return Array.TrueForAll(further, part => part is not null && StateValue.IdOf(part.Value) == id)
            ? Expand(first, Join([.. further.Prepend(first).Select(part => StateValue.StateOf(part!.Value) ?? default)]))
            : default(ReadOnlyMemory<byte>?);
    }

    /// <summary>Returns the keys of the records that continue a first one.</summary>
    public IEnumerable<byte[]> FurtherKeysOf(byte[] key, LatticeRecord first) =>
        Enumerable.Range(1, StateValue.PartsOf(first.Value)).Select(part => KeyOf(key, part));

    /// <summary>Whether a read has failed because a part is missing, the bytes are damaged, or a later release has written them.</summary>
    public static bool IsUnreadable(Exception failure) =>
        failure is InvalidDataException or NotSupportedException or InvalidOperationException and not ObjectDisposedException;

    /// <summary>Key of a further record.</summary>
    /// <param name="key">Key of the first record. If it has a tag, the further ones have the same.</param>
    /// <param name="part">Number of the record, from 1 on.</param>
    public byte[] KeyOf(byte[] key, int part)
    {
        byte[] number = Encoding.ASCII.GetBytes(part.ToString(CultureInfo.InvariantCulture));
        return Array.IndexOf(key, (byte)'{') < 0
            ? [.. prefix, (byte)'{', .. key, .. "}/"u8, .. number]
            : [.. prefix, .. key, (byte)'/', .. number];
    }

    /// <summary>Reverses <see cref="KeyOf"/>. Returns null for a key that is not that of a further record.</summary>
    public byte[]? FirstKeyOf(ReadOnlySpan<byte> key)
    {
        if (!key.StartsWith(prefix) || key[prefix.Length..] is not [_, _, .., (byte)'/', _])
        {
            return null;
        }

        ReadOnlySpan<byte> first = key[prefix.Length..^2];
        return (first[0] == '{' ? first[1..^1] : first).ToArray();
    }

    private bool CanHaveParts(byte[] key)
    {
        byte[] first = KeyOf(key, 1);
        return first.Length <= RecordKey.MaxBytes && SlotHash.SlotOf(first) == SlotHash.SlotOf(key);
    }

    private static ReadOnlyMemory<byte> Expand(LatticeRecord first, ReadOnlyMemory<byte> state) =>
        StateValue.IsCompressed(first.Value) ? StateCompression.Expand(state.Span) : state;

    private static ReadOnlySpan<byte> PartOf(ReadOnlyMemory<byte> state, int part) =>
        state.Span[(part * MaxBytes)..Math.Min((part + 1) * MaxBytes, state.Length)];

    private static ReadOnlyMemory<byte> Join(IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        byte[] joined = new byte[parts.Sum(part => part.Length)];
        int length = 0;
        foreach (ReadOnlyMemory<byte> part in parts)
        {
            part.CopyTo(joined.AsMemory(length));
            length += part.Length;
        }

        return joined;
    }
}

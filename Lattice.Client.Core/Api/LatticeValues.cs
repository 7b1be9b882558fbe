using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>A record of <see cref="LatticeValues{T}"/>.</summary>
/// <typeparam name="T">Type of the value.</typeparam>
/// <param name="Key">The key, without the prefix.</param>
/// <param name="Value">The value.</param>
/// <param name="Revision">Revision for <see cref="Expected.Revision"/>.</param>
/// <param name="ExpiresAt">Time of expiry; null if the record never expires.</param>
public sealed record LatticeValue<T>(string Key, T Value, ulong Revision, DateTimeOffset? ExpiresAt);

/// <summary>A page of <see cref="LatticeValues{T}"/>, in the order of the keys.</summary>
/// <typeparam name="T">Type of the values.</typeparam>
/// <param name="Values">The records.</param>
/// <param name="Continuation">Requests the next page; null after the last one. Safe in URLs. It reveals the last key.</param>
public sealed record ValuePage<T>(IReadOnlyList<LatticeValue<T>> Values, string? Continuation);

/// <summary>A <see cref="Change"/> of <see cref="LatticeValues{T}"/>.</summary>
/// <typeparam name="T">Type of the value.</typeparam>
/// <param name="Kind">Kind of the change.</param>
/// <param name="Key">The key, without the prefix.</param>
/// <param name="Record">The new record of a put.</param>
/// <param name="Previous">The record before, with <see cref="WatchOptions.IncludePrevious"/>.</param>
/// <param name="Token">Resumes a watch after this change. Null only while a snapshot is delivered.</param>
public sealed record ValueChange<T>(ChangeKind Kind, string Key, LatticeValue<T>? Record, LatticeValue<T>? Previous, WatchToken? Token);

/// <summary>
/// Values of one type under a prefix, as JSON unless the application has another serializer. Thread-safe. A value that is not such JSON
/// causes a <see cref="JsonException"/>, and a write that would lose a part of its value a <see cref="NotSupportedException"/>.
/// </summary>
/// <typeparam name="T">Type of the values.</typeparam>
/// <param name="client">The client.</param>
/// <param name="prefix">Prefix of the keys, such as <c>users/</c>.</param>
/// <param name="serialize">Encodes a value.</param>
/// <param name="deserialize">Decodes a value.</param>
public sealed class LatticeValues<T>(
    ILatticeClient client,
    string prefix,
    Func<T, byte[]> serialize,
    Func<ReadOnlyMemory<byte>, T> deserialize
)
{
    private const int MaxAttempts = 1000;

    private readonly ILatticeClient _client = client.WithPrefix(prefix);
    private readonly ExpiryKeeper _expiry = ExpiryKeeper.Of(client);
    private readonly CheckedJson<T>? _json;

    /// <summary>Stores public properties and fields as JSON, by reflection. Names are read in any case.</summary>
    [RequiresUnreferencedCode(JsonValues.NeedsReflection), RequiresDynamicCode(JsonValues.NeedsReflection)]
    public LatticeValues(ILatticeClient client, string prefix)
        : this(client, prefix, JsonValues.ByReflection.GetTypeInfo<T>()) { }

    /// <summary>Stores JSON with a given serializer, usually from a source-generated context.</summary>
    public LatticeValues(ILatticeClient client, string prefix, JsonTypeInfo<T> json)
        : this(JsonValues.WithoutLosses(json), client, prefix) { }

    private LatticeValues(CheckedJson<T> json, ILatticeClient client, string prefix)
        : this(client, prefix, json.Serialize, json.Deserialize) => _json = json;

    /// <summary>Reads a record. Returns null if it does not exist.</summary>
    public async Task<LatticeValue<T>?> GetAsync(string key, CancellationToken cancellation = default) =>
        Decode(key, await _client.GetAsync(key, cancellation: cancellation).ConfigureAwait(false));

    /// <inheritdoc cref="RecordExtensions.GetManyAsync(ILatticeClient, IEnumerable{string}, CancellationToken)"/>
    public async Task<IReadOnlyList<LatticeValue<T>?>> GetManyAsync(IEnumerable<string> keys, CancellationToken cancellation = default)
    {
        string[] wanted = [.. keys];
        return [.. wanted.Zip(await _client.GetManyAsync(wanted, cancellation).ConfigureAwait(false), Decode)];
    }

    /// <summary>Sets a record, and returns its new revision.</summary>
    public Task<ulong> PutAsync(string key, T value, TimeSpan? timeToLive = null, CancellationToken cancellation = default) =>
        _client.PutAsync(key, serialize(value), timeToLive, cancellation);

    /// <summary>Sets a record if it is in the expected state.</summary>
    public Task<CompareAndSetResult> CompareAndSetAsync(
        string key,
        Expected expected,
        T value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => _client.CompareAndSetAsync(key, expected, serialize(value), timeToLive, cancellation);

    /// <summary>Replaces a value atomically, and returns the new one. Stored members of JSON that the type lacks are kept.</summary>
    /// <param name="key">The key.</param>
    /// <param name="update">Gets the value, or the type's default if there is none. Runs again after a concurrent write.</param>
    /// <param name="timeToLive">
    /// Time to live of the new value; <see cref="TimeSpan.MaxValue"/>: it never expires. Null: the record keeps its expiry, rounded to a
    /// whole second.
    /// </param>
    /// <param name="cancellation">Stops waiting. The write may still be applied.</param>
    /// <exception cref="LatticeOverloadedException">Other writers were first in 1,000 attempts.</exception>
    public async Task<T> UpdateAsync(string key, Func<T?, T> update, TimeSpan? timeToLive = null, CancellationToken cancellation = default)
    {
        LatticeRecord? present = await _client.GetAsync(key, cancellation: cancellation).ConfigureAwait(false);
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // The function may change the object that it gets.
            T? before = Decode(key, present) is { } found ? found.Value : default;
            byte[]? known = _json is not null && present is not null ? serialize(before!) : null;
            T value = update(before);
            Expected expected = present is null ? Expected.Absent : Expected.Revision(present.Revision);
            byte[] bytes = known is null
                ? serialize(value)
                : UnknownMembers.Keep(present!.Value.Span, known, serialize(value), _json!.IgnoresCase);
            TimeSpan? lifetime =
                timeToLive is null && present?.ExpiresAt is { } expiry
                    ? await _expiry.TimeUntilAsync(expiry, cancellation).ConfigureAwait(false)
                    : timeToLive;
            CompareAndSetResult result = await _client
                .CompareAndSetAsync(key, expected, bytes, lifetime, cancellation)
                .ConfigureAwait(false);
            if (result.Succeeded)
            {
                return value;
            }

            present = result.Present;
        }

        throw new LatticeOverloadedException($"'{prefix}{key}' changed during all {MaxAttempts} attempts. Nothing was done. Use a lock.");
    }

    /// <summary>Deletes a record. Returns whether it existed.</summary>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) => _client.DeleteAsync(key, cancellation);

    /// <summary>Reads all records, in the order of their keys.</summary>
    public IAsyncEnumerable<LatticeValue<T>> ScanAsync(CancellationToken cancellation = default) => ScanPrefixAsync("", cancellation);

    /// <summary>Reads the records whose keys begin with a text, in the order of their keys.</summary>
    public IAsyncEnumerable<LatticeValue<T>> ScanPrefixAsync(string keyPrefix, CancellationToken cancellation = default) =>
        _client.ScanPrefixAsync(keyPrefix, cancellation).Select(Decode);

    /// <summary>Reads a page of the records whose keys begin with a text, which may be empty. A continuation never expires.</summary>
    /// <exception cref="ArgumentException">The limit is not positive, or the continuation is not one of these keys.</exception>
    public async Task<ValuePage<T>> ScanPageAsync(
        string keyPrefix,
        int limit,
        string? continuation = null,
        CancellationToken cancellation = default
    )
    {
        RecordPage page = await _client.ScanPageAsync(keyPrefix, limit, continuation, cancellation).ConfigureAwait(false);
        return new ValuePage<T>([.. page.Records.Select(Decode)], page.Continuation);
    }

    /// <summary>Delivers the changes, as <see cref="ILatticeClient.WatchAsync"/> does.</summary>
    public IAsyncEnumerable<ValueChange<T>> WatchAsync(
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => WatchPrefixAsync("", after, options, cancellation);

    /// <summary>Delivers the changes of the keys that begin with a text.</summary>
    public IAsyncEnumerable<ValueChange<T>> WatchPrefixAsync(
        string keyPrefix,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => _client.WatchAsync(keyPrefix, after, options, cancellation).Select(Convert);

    /// <summary>Delivers the present records, then one <see cref="ChangeKind.Progress"/>, then every later change.</summary>
    public IAsyncEnumerable<ValueChange<T>> SnapshotAndWatchAsync(
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => SnapshotAndWatchPrefixAsync("", options, cancellation);

    /// <summary>Like <see cref="SnapshotAndWatchAsync"/>, for the keys that begin with a text.</summary>
    public IAsyncEnumerable<ValueChange<T>> SnapshotAndWatchPrefixAsync(
        string keyPrefix,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => _client.SnapshotAndWatchAsync(keyPrefix, options, cancellation).Select(Convert);

    /// <summary>Decodes a record of these values, such as one of <see cref="LatticeTransactionResult.Records"/>. Null stays null.</summary>
    public LatticeValue<T>? Decode(string key, LatticeRecord? record)
    {
        try
        {
            return record is null ? null : new(key, deserialize(record.Value), record.Revision, record.ExpiresAt);
        }
        catch (JsonException e)
        {
            throw new JsonException($"The value of '{prefix}{key}' is no {typeof(T).Name} in JSON: {e.Message}", e);
        }
    }

    internal byte[] Encode(T value) => serialize(value);

    /// <summary>Returns a key as another client has to name it. That may be a view with a prefix of its own.</summary>
    /// <exception cref="ArgumentException">The key is empty, or outside of that view.</exception>
    internal byte[] KeyFor(ILatticeClient other, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        byte[] whole = [.. PrefixedClient.PrefixOf(_client), .. RecordExtensions.Bytes(key).Span];
        byte[] ofOther = PrefixedClient.PrefixOf(other);
        return whole.AsSpan().StartsWith(ofOther)
            ? whole[ofOther.Length..]
            : throw new ArgumentException($"'{prefix}{key}' is outside of the prefix of the transaction's client.", nameof(key));
    }

    private LatticeValue<T> Decode(ScannedRecord found) => Decode(found.KeyText, found.Record)!;

    private ValueChange<T> Convert(Change change)
    {
        string key = change.KeyText;
        return new ValueChange<T>(change.Kind, key, Decode(key, change.Record), Decode(key, change.Previous), change.Token);
    }
}

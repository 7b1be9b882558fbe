using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Grains.Requests;

namespace Lattice.Silo.Records;

/// <summary>Conditions, and the operations that depend on them.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record TransactionInput
{
    /// <summary>An example, for messages.</summary>
    internal const string Example =
        """{"compare":[{"key":"a","value":"1"}],"then":[{"put":{"key":"a","value":"2"}}],"else":[{"get":{"key":"a"}}]}""";

    /// <summary>The conditions.</summary>
    public IReadOnlyList<ComparisonInput?>? Compare { get; init; }

    /// <summary>Operations if all conditions hold.</summary>
    public IReadOnlyList<OperationInput?>? Then { get; init; }

    /// <summary>Operations if a condition fails.</summary>
    public IReadOnlyList<OperationInput?>? Else { get; init; }

    /// <summary>Parses a transaction.</summary>
    /// <exception cref="FormatException">The JSON is invalid. The message has the position and the correct form.</exception>
    public static TransactionInput Parse(ReadOnlySpan<byte> text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, RecordJson.ForHttp.TransactionInput) ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            throw new FormatException(
                $"Line {(e.LineNumber ?? 0) + 1}{(e.Path is { Length: > 1 } path ? $", at {ByteText.Excerpt(path)}" : "")} is invalid. "
                    + $"Write it as {Example}, with no field twice in one object. "
                    + "Keys and values are strings, and 'by' is a whole number.",
                e
            );
        }
    }
}

/// <summary>The expected state of a record. All given fields must match.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ComparisonInput
{
    public string? Key { get; init; }

    public string? KeyBase64 { get; init; }

    public bool? Found { get; init; }

    public ulong? Revision { get; init; }

    public string? Value { get; init; }

    public string? ValueBase64 { get; init; }

    /// <summary>Returns the conditions, at least one.</summary>
    /// <exception cref="FormatException">The comparison is empty or contradictory.</exception>
    internal IEnumerable<Condition> ToConditions()
    {
        byte[] key = InputBytes.Of(Key, KeyBase64, "key");
        bool hasValue = Value is not null || ValueBase64 is not null;
        if (Found == false && (hasValue || Revision is not null))
        {
            throw new FormatException(
                $"The comparison of '{ByteText.Excerpt(Key ?? KeyBase64!)}' has 'found' false, but also a revision or value. "
                    + "Remove one of them."
            );
        }

        if (Found is null && !hasValue && Revision is null)
        {
            throw new FormatException($"The comparison of '{ByteText.Excerpt(Key ?? KeyBase64!)}' is empty. Add revision, value or found.");
        }

        if (Revision == 0)
        {
            throw new FormatException("No record has the revision 0. To require that a record does not exist, write \"found\":false.");
        }

        if (hasValue)
        {
            yield return Condition.HasValue(key, InputBytes.Of(Value, ValueBase64, "value"));
        }

        if (Revision is { } revision)
        {
            yield return Condition.HasRevision(key, revision);
        }
        else if (!hasValue)
        {
            yield return Found == true ? Condition.Exists(key) : Condition.IsAbsent(key);
        }
    }
}

/// <summary>An operation: put, delete, get, increment or expire.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record OperationInput
{
    public RecordInput? Put { get; init; }

    public RecordInput? Delete { get; init; }

    public RecordInput? Get { get; init; }

    public RecordInput? Increment { get; init; }

    public RecordInput? Expire { get; init; }

    /// <summary>Converts the operation.</summary>
    /// <exception cref="FormatException">The operation is invalid.</exception>
    internal Operation ToOperation() =>
        (Put, Delete, Get, Increment, Expire) switch
        {
            ({ By: null, Lease: null } put, null, null, null, null) => Operation.Put(put.KeyBytes, put.ValueBytes, put.TimeToLive),
            ({ By: null, Ttl: null, Lease: { } lease } put, null, null, null, null) => Operation.PutWithLease(
                put.KeyBytes,
                put.ValueBytes,
                LeaseText.Parse(lease)
            ),
            (null, { IsKeyOnly: true } delete, null, null, null) => Operation.Delete(delete.KeyBytes),
            (null, null, { IsKeyOnly: true } get, null, null) => Operation.Get(get.KeyBytes),
            (null, null, null, { IsForPut: false } add, null) => Operation.Increment(add.KeyBytes, add.Amount, add.TimeToLive),
            (null, null, null, null, { IsForPut: false, By: null } expire) => Operation.Expire(expire.KeyBytes, expire.TimeToLive),
            _ => throw new FormatException(
                """An operation is one of {"put":{"key":"a","value":"1","ttl":"1h"}}, {"delete":{"key":"a"}}, {"get":{"key":"a"}}, """
                    + """{"increment":{"key":"a","by":1}} and {"expire":{"key":"a","ttl":"1h"}}. A put may have "lease" instead of "ttl"."""
            ),
        };
}

/// <summary>The record of an operation.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RecordInput
{
    private bool _hasBy;

    public string? Key { get; init; }

    public string? KeyBase64 { get; init; }

    public string? Value { get; init; }

    public string? ValueBase64 { get; init; }

    /// <summary>A number of seconds, or a string with a unit.</summary>
    public JsonElement? Ttl { get; init; }

    public string? Lease { get; init; }

    /// <summary>Amount of an increment.</summary>
    [JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)]
    public long? By
    {
        get;
        set => (field, _hasBy) = (value, true);
    }

    /// <summary>JavaScript writes NaN as null, so only an increment without the field adds 1.</summary>
    [JsonIgnore]
    public long Amount =>
        _hasBy ? By ?? throw new FormatException("'increment.by' is null. Give a whole number, or leave the field out to add 1.") : 1;

    [JsonIgnore]
    public byte[] KeyBytes => InputBytes.Of(Key, KeyBase64, "key");

    [JsonIgnore]
    public byte[] ValueBytes => InputBytes.Of(Value, ValueBase64, "value");

    [JsonIgnore]
    public bool IsForPut => Value is not null || ValueBase64 is not null || Lease is not null;

    [JsonIgnore]
    public bool IsKeyOnly => !IsForPut && Ttl is null && By is null;

    [JsonIgnore]
    public TimeSpan? TimeToLive => Ttl is { } ttl ? DurationText.ParseTimeToLive(TextOf(ttl)) : null;

    // Python writes a number of seconds that was computed as 60.0.
    private static string TextOf(JsonElement ttl) =>
        ttl.ValueKind == JsonValueKind.Number && ttl.TryGetDecimal(out decimal seconds) && decimal.IsInteger(seconds)
            ? seconds.ToString("0", CultureInfo.InvariantCulture)
            : ttl.ToString();
}

/// <summary>Decodes fields that are given as text or base64.</summary>
internal static class InputBytes
{
    /// <summary>Returns the bytes of the given field.</summary>
    /// <exception cref="FormatException">None or both of the fields are given, or the base64 is invalid.</exception>
    public static byte[] Of(string? text, string? base64, string what) =>
        (text, base64) switch
        {
            ({ }, null) => Encoding.UTF8.GetBytes(text),
            (null, { }) => Convert.FromBase64String(base64),
            (null, null) => throw new FormatException($"'{what}' is missing or null. Give it as a string, or give '{what}Base64'."),
            _ => throw new FormatException($"Use either {what} or {what}Base64 for each {what}."),
        };
}

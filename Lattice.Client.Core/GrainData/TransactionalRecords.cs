using System.Text.Json;

namespace Lattice.Client.Core.GrainData;

/// <summary>The header of a transactional state.</summary>
/// <param name="Committed">Number of the committed version; 0 if there is none.</param>
/// <param name="Commits">The transactions that this state has decided, and whose other states may still be prepared.</param>
internal sealed record StoredHeader(long Committed, string[] Commits);

/// <summary>A version of a transactional state, and the transaction that has written it.</summary>
internal sealed record StoredVersion(string? Transaction, PlainValue State);

/// <summary>Reads the records of transactional states without their classes. A record that is no JSON gives null.</summary>
internal static class TransactionalRecords
{
    /// <summary>An empty header is that of a state which was loaded, but never stored.</summary>
    public static StoredHeader? ReadHeader(ReadOnlyMemory<byte> value) =>
        value.IsEmpty ? new StoredHeader(Committed: 0, []) : PlainJson.TryRead(value, root => ReadHeader(Unwrap(root)));

    public static StoredVersion? ReadVersion(ReadOnlyMemory<byte> value) => PlainJson.TryRead(value, root => ReadVersion(Unwrap(root)));

    private static StoredHeader ReadHeader(JsonElement header)
    {
        JsonElement? commits = Find(header, "Metadata") is { } metadata ? Find(metadata, "CommitRecords") : null;
        IEnumerable<string> ids = commits?.EnumerateObject().Select(commit => commit.Name) ?? [];
        return new StoredHeader(Find(header, "Committed")?.GetInt64() ?? 0, [.. ids.Where(id => !Metadata.IsName(id))]);
    }

    /// <summary>A state that the application's serializer has not written as a JSON object is embedded as Base64.</summary>
    private static StoredVersion? ReadVersion(JsonElement version)
    {
        if (Find(version, "State") is not { } state)
        {
            return null;
        }

        byte[] stored = state.ValueKind == JsonValueKind.String ? state.GetBytesFromBase64() : PlainJson.BytesOf(state);
        return new StoredVersion(Find(version, "TransactionId")?.GetString(), PlainJson.Of(stored));
    }

    /// <summary>Version 0.6.0 has wrapped some records in an array.</summary>
    private static JsonElement Unwrap(JsonElement root) => root.ValueKind == JsonValueKind.Array ? root.EnumerateArray().Last() : root;

    /// <summary>Version 0.6.0 has used the application's serializer, which may change the case of names and omit default values.</summary>
    private static JsonElement? Find(JsonElement json, string name)
    {
        foreach (JsonProperty member in json.EnumerateObject())
        {
            if (member.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && member.Value.ValueKind != JsonValueKind.Null)
            {
                return member.Value;
            }
        }

        return null;
    }
}

using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lattice.Core.Divergences;
using Lattice.Core.State;

namespace Lattice.Core.Catalog;

/// <summary>Format of records in the system group: JSON with a format version.</summary>
internal static class SystemRecord
{
    /// <summary>Reads a record from the system group's state; null: there is none.</summary>
    /// <exception cref="CatalogFormatException">The record has a newer format.</exception>
    /// <exception cref="StateDivergenceException">The value is invalid, though its checksum matches: this replica executed an
    /// entry incorrectly.</exception>
    public static T? Read<T>(StateMachine state, string key, Func<byte[], T> decode)
        where T : class
    {
        if (state.Get(key) is not { } value)
        {
            return null;
        }

        try
        {
            return decode(value);
        }
        catch (CatalogFormatException e) when (e.InnerException is JsonException)
        {
            byte[] name = Encoding.UTF8.GetBytes(key);
            throw new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.Effects,
                    Phase = DivergencePhase.Apply,
                    Group = state.Group,
                    Entry = state.Applied,
                    Message = e.Message,
                    Buckets = [new DivergentBucket(DigestTable.BucketOf(name))],
                    Records = [new DivergentRecord(name, state.Records.ReadStored(name), null, IsExpectedKnown: false)],
                    Checks = new DivergenceChecks { RecordChecksumsHold = true },
                }
            );
        }
    }

    /// <param name="key">Key of the record, for the error message.</param>
    /// <param name="version">Returns the format version of the value read.</param>
    /// <exception cref="CatalogFormatException">The record has a newer format, or is damaged.</exception>
    public static T Decode<T>(string key, ReadOnlySpan<byte> value, JsonTypeInfo<T> type, Func<T, int> version)
        where T : class
    {
        T? read;
        try
        {
            read = JsonSerializer.Deserialize(value, type);
        }
        catch (JsonException e)
        {
            throw new CatalogFormatException($"The record '{key}' of the system group is damaged ({e.Message}).", e);
        }

        return read is not null && version(read) == 1
            ? read
            : throw new CatalogFormatException(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"The record '{key}' of the system group has format {(read is null ? 0 : version(read))}; this binary reads format 1. "
                        + $"Start this node with the version that the rest of the cluster runs."
                ),
                null
            );
    }
}

public sealed class CatalogFormatException(string message, Exception? inner) : Exception(message, inner);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SystemCatalog))]
[JsonSerializable(typeof(LeaderPreference))]
[JsonSerializable(typeof(NodeRegistry))]
[JsonSerializable(typeof(ClusterLevel))]
internal sealed partial class CatalogJson : JsonSerializerContext;

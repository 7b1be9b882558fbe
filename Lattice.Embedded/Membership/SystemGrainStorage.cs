using System.Globalization;
using System.IO.Compression;
using Lattice.Core.Catalog;
using Lattice.Node.Routing;
using Orleans.Storage;

namespace Lattice.Embedded.Membership;

/// <summary>
/// Stores grain state in records of the system group, so that operations, audit log and incidents need no database. Each state is
/// one compressed record, and the record's revision is the ETag. A write fails if the state exceeds the size of a record, so
/// grains limit their state.
/// </summary>
internal sealed class SystemGrainStorage(ISystemRecordStore records) : IGrainStorage
{
    // Maximum size of a value in the system group.
    private const int MaxBytes = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly GrainStateJson _json = new();

    /// <inheritdoc/>
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        SystemValue found = await records.ReadAsync(KeyOf(stateName, grainId), Timeout).ConfigureAwait(false)
            ?? throw new TimeoutException("The system group has no majority at present.");
        grainState.RecordExists = found.Revision != 0;
        grainState.ETag = ETagOf(found);
        grainState.State = grainState.RecordExists ? _json.Deserialize<T>(Decompress(found.Value)) : Activator.CreateInstance<T>();
    }

    /// <inheritdoc/>
    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        byte[] value = Compress(_json.Serialize(grainState.State));
        if (value.Length > MaxBytes)
        {
            throw new InvalidOperationException(
                $"The compressed state '{stateName}' of the grain {grainId} has {value.Length} bytes, but a record of the "
                    + $"system group holds {MaxBytes}. Nothing was stored."
            );
        }

        grainState.ETag = ETagOf(await WriteAsync(stateName, grainId, grainState.ETag, value).ConfigureAwait(false));
        grainState.RecordExists = true;
    }

    /// <inheritdoc/>
    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (grainState.ETag is not null)
        {
            await WriteAsync(stateName, grainId, grainState.ETag, value: null).ConfigureAwait(false);
        }

        (grainState.State, grainState.ETag, grainState.RecordExists) = (Activator.CreateInstance<T>(), null, false);
    }

    private async Task<SystemValue> WriteAsync(string stateName, GrainId grainId, string? etag, byte[]? value)
    {
        ulong revision = etag is null ? 0 : ulong.Parse(etag, CultureInfo.InvariantCulture);
        SystemWrite written = await records.WriteAsync(KeyOf(stateName, grainId), revision, value, Timeout).ConfigureAwait(false);
        return written.Outcome switch
        {
            SystemWriteOutcome.Done => written.Record,
            SystemWriteOutcome.Conflict => throw new InconsistentStateException(
                $"The state '{stateName}' of the grain {grainId} was changed by another activation.",
                ETagOf(written.Record) ?? "",
                etag ?? ""
            ),
            _ => throw new TimeoutException(written.Message),
        };
    }

    private static string KeyOf(string stateName, GrainId grainId) => $"grains/{stateName}/{grainId}";

    private static string? ETagOf(SystemValue record) =>
        record.Revision == 0 ? null : record.Revision.ToString(CultureInfo.InvariantCulture);

    private static byte[] Compress(BinaryData data)
    {
        using var compressed = new MemoryStream();
        using (var stream = new BrotliStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
        {
            stream.Write(data.ToMemory().Span);
        }

        return compressed.ToArray();
    }

    private static BinaryData Decompress(ReadOnlyMemory<byte> value)
    {
        using var stream = new BrotliStream(new MemoryStream(value.ToArray()), CompressionMode.Decompress);
        return BinaryData.FromStream(stream);
    }
}

using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Mirror;

/// <summary>The states, journals and transactional states of an Orleans application.</summary>
internal sealed class ApplicationSource(ILatticeClient client, string service) : IMirrorSource
{
    private readonly StateParts _parts = new(RecordKey.Prefix(service, Folders.StateParts));

    public string Name => $"service {service}";

    public KeyRange[] Ranges { get; } = Array.ConvertAll(Folders.OfGrains, folder => KeyRange.Prefix(RecordKey.Prefix(service, folder)));

    public TableId[] Tables { get; } = [new(TableShape.JournalHeads), new(TableShape.JournalEvents), new(TableShape.TransactionHeaders)];

    public TableId? TableOf(ReadOnlySpan<byte> key) =>
        GrainRecord.Of(key) switch
        {
            null or { Kind: GrainRecordKind.State, Name: Folders.Subscriptions } => null,
            { Kind: GrainRecordKind.State } state => new TableId(TableShape.States, state.Name ?? ""),
            { Kind: GrainRecordKind.JournalHead } => new TableId(TableShape.JournalHeads),
            { Kind: GrainRecordKind.JournalAppend } => new TableId(TableShape.JournalEvents),
            { Kind: GrainRecordKind.TransactionHeader } => new TableId(TableShape.TransactionHeaders),
            var version => new TableId(TableShape.TransactionVersions, version.Name ?? ""),
        };

    public byte[]? FirstKeyOf(ReadOnlySpan<byte> key) => _parts.FirstKeyOf(key);

    public async ValueTask<object?[][]?> ReadRowsAsync(ScannedRecord found, ChangeBatch? changed, CancellationToken cancellation)
    {
        GrainRecord place = GrainRecord.Of(found.Key.Span)!;
        ReadOnlyMemory<byte> value = found.Record.Value;
        return place.Kind switch
        {
            GrainRecordKind.JournalHead => [RowOfHead(place, value)],
            GrainRecordKind.TransactionHeader => [RowOfHeader(place, value)],
            GrainRecordKind.TransactionVersion => [RowOfVersion(place, value)],
            _ => await ReadWholeAsync(place, found, changed, cancellation),
        };
    }

    /// <summary>A state and an append may be compressed, and may continue in further records.</summary>
    private async ValueTask<object?[][]?> ReadWholeAsync(
        GrainRecord place,
        ScannedRecord found,
        ChangeBatch? changed,
        CancellationToken cancellation
    )
    {
        LatticeRecord? record = found.Record;
        ReadOnlyMemory<byte>? whole;
        try
        {
            (record, whole) = await _parts.ReadAsync(client, found.Key.ToArray(), record, cancellation, changed?.Records);
        }
        catch (Exception e) when (StateParts.IsUnreadable(e))
        {
            whole = found.Record.Value;
        }

        if (record?.Revision != found.Record.Revision)
        {
            return null;
        }

        if (whole is not { } bytes)
        {
            return [];
        }

        return place.Kind == GrainRecordKind.State ? [RowOfState(place, bytes)] : RowsOfEvents(place, bytes);
    }

    private static object?[] RowOfState(GrainRecord place, ReadOnlyMemory<byte> state)
    {
        (string? json, byte[]? bytes) = Jsonb.Of(PlainJson.Of(state));
        return [Jsonb.Text(place.Type), Jsonb.Text(place.Key), json, bytes];
    }

    private static object?[][] RowsOfEvents(GrainRecord place, ReadOnlyMemory<byte> append)
    {
        StoredEvent[] events = JournalRecords.ReadEvents(place, append);
        return Array.ConvertAll(events, RowOf);

        object?[] RowOf(StoredEvent stored)
        {
            (string? json, byte[]? bytes) = Jsonb.Of(stored.Value);
            object?[] grain = [place.Owner, Jsonb.Text(place.Type), Jsonb.Text(place.Key)];
            return
            [
                .. grain,
                place.Generation,
                stored.Version,
                events[0].Version,
                place.Number,
                Jsonb.Text(stored.Value.Type),
                json,
                bytes,
            ];
        }
    }

    private static object?[] RowOfHead(GrainRecord place, ReadOnlyMemory<byte> value) =>
        JournalRecords.ReadHead(value) is var (generation, version)
            ? [place.Owner, (long)generation, (long)version, null]
            : [place.Owner, null, null, value.ToArray()];

    private static object?[] RowOfHeader(GrainRecord place, ReadOnlyMemory<byte> value)
    {
        if (TransactionalRecords.ReadHeader(value) is not { } header)
        {
            return [place.Owner, null, null, value.ToArray()];
        }

        var commits = new JsonArray([.. header.Commits.Select(id => JsonValue.Create(Jsonb.Text(id)))]);
        return [place.Owner, header.Committed, commits.Count == 0 ? null : commits.ToJsonString(), null];
    }

    private static object?[] RowOfVersion(GrainRecord place, ReadOnlyMemory<byte> value)
    {
        StoredVersion? version = TransactionalRecords.ReadVersion(value);
        (string? json, byte[]? bytes) = Jsonb.Of(version?.State ?? new PlainValue(Json: null, value));
        return [place.Owner, Jsonb.Text(place.Type), Jsonb.Text(place.Key), place.Number, Jsonb.Text(version?.Transaction), json, bytes];
    }
}

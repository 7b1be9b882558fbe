using System.Globalization;
using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.GrainData;

/// <summary>Reads the data of one grain in a group, without its classes.</summary>
internal sealed class GrainReader(ILatticeClient client, StateGroup group, string grainKey, CancellationToken cancellation)
{
    private const int MaxAttempts = 100;

    private readonly byte[] _key = group.MainKeyOf(grainKey);
    private readonly StateParts _parts = new(RecordKey.Prefix(group.Service, Folders.StateParts));

    public StateGroup Group => group;

    private byte[] Owner => GrainRecord.Of(_key)!.Owner;

    /// <summary>Whether the grain has data, given the record that <see cref="StateGroup.MainKeyOf"/> names.</summary>
    public static bool HasData(StateGroup group, LatticeRecord main) =>
        group.Folder switch
        {
            Folders.Journals => JournalRecords.ReadHead(main.Value) is not (_, Version: 0),
            Folders.Transactions => TransactionalRecords.ReadHeader(main.Value) is not { Committed: 0 },
            _ => !StateValue.IsCleared(main.Value),
        };

    public async Task<bool> ExistsAsync() => await GetAsync(_key) is { } main && HasData(group, main);

    /// <summary>Returns a state, or the committed version of a transactional one; null if there is none.</summary>
    public async Task<(LatticeRecord Record, ReadOnlyMemory<byte> State)?> ReadStateAsync()
    {
        if (group.Folder == Folders.Transactions)
        {
            return await ReadCommittedAsync();
        }

        return await _parts.ReadAsync(client, _key, cancellation) is ({ } record, { } state) ? (record, state) : null;
    }

    /// <summary>Returns the events of a journal in order. Like the provider, it skips the appends that a restore has undone.</summary>
    /// <exception cref="InvalidDataException">An event is missing.</exception>
    public async IAsyncEnumerable<StoredEvent> ReadEventsAsync()
    {
        (int generation, int version) = JournalRecords.ReadHead((await GetAsync(_key))?.Value ?? default) ?? throw Unreadable("head");
        byte[] prefix = [.. Owner, .. Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{generation:D6}/events/"))];
        var firstVersions = new SortedList<long, long?>();
        await foreach ((long last, StoredEvent[] events) in ReadAppendsAsync(prefix, version))
        {
            firstVersions[last] = events is [{ Value.Json: not null } first, ..] ? first.Version : null;
        }

        var valid = new HashSet<long>();
        for (long last = version; last > 0; )
        {
            int place = firstVersions.IndexOfKey(last);
            if (place < 0)
            {
                throw new InvalidDataException($"The event {last} of the journal is missing.");
            }

            // Events that are no JSON cannot be counted, so their append is taken to follow the one before it.
            valid.Add(last);
            last = firstVersions[last] - 1 ?? (place == 0 ? 0 : firstVersions.Keys[place - 1]);
        }

        await foreach (
            StoredEvent stored in ReadAppendsAsync(prefix, version)
                .Where(append => valid.Contains(append.Last))
                .SelectMany(append => append.Events)
        )
        {
            yield return stored;
        }
    }

    private static InvalidDataException Unreadable(string record) => new($"Its {record} is no text that this version can read.");

    private async IAsyncEnumerable<(long Last, StoredEvent[] Events)> ReadAppendsAsync(byte[] prefix, long version)
    {
        await foreach (ScannedRecord found in client.ScanAsync(prefix, KeyRange.Prefix(prefix).To, cancellation: cancellation))
        {
            if (GrainRecord.Of(found.Key.Span) is { Kind: GrainRecordKind.JournalAppend } append && append.Number <= version)
            {
                (_, ReadOnlyMemory<byte>? events) = await _parts.ReadAsync(client, found.Key.ToArray(), found.Record, cancellation);
                yield return (append.Number, JournalRecords.ReadEvents(append, events ?? default));
            }
        }
    }

    /// <summary>The next commit deletes a version, so a missing one makes this begin again.</summary>
    private async Task<(LatticeRecord, ReadOnlyMemory<byte>)?> ReadCommittedAsync()
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            StoredHeader header = TransactionalRecords.ReadHeader((await GetAsync(_key))?.Value ?? default) ?? throw Unreadable("header");
            if (header.Committed == 0)
            {
                return null;
            }

            byte[] number = Encoding.ASCII.GetBytes(header.Committed.ToString(CultureInfo.InvariantCulture));
            if (await GetAsync([.. Owner, .. number]) is { } version)
            {
                return (version, TransactionalRecords.ReadVersion(version.Value)?.State.Stored ?? version.Value);
            }
        }

        throw new InvalidDataException("Its committed version is missing, or it changes too often.");
    }

    private Task<LatticeRecord?> GetAsync(byte[] key) => client.GetAsync(key, cancellation: cancellation);
}

using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Reminders;

/// <summary>
/// Stores each reminder in one record, <c>SERVICE/reminders/HASH/NAME/GRAIN</c>. Keys are ordered by the grain's hash, so a silo
/// reads only the reminders of its part of the ring.
/// </summary>
internal class LatticeReminderTable : IReminderTable
{
    // A page of each group.
    private const int MaxSmallTable = 1000;

    private readonly IOptions<LatticeReminderOptions> _options;
    private readonly ProviderClients _clients;
    private readonly byte[] _prefix;
    private readonly SharedRead<List<ReminderEntry>> _beginning;

    public LatticeReminderTable(
        IOptions<LatticeReminderOptions> options,
        ProviderClients clients,
        IOptions<ClusterOptions> cluster,
        ReminderPause pause
    )
    {
        (_options, _clients) = (options, clients);
        _prefix = RecordKey.Prefix(cluster.Value.ServiceId, Folders.Reminders);
        _beginning = new SharedRead<List<ReminderEntry>>(async () =>
            await pause.ReadAsync(await clients.GetAsync(options.Value).ConfigureAwait(false), CancellationToken.None).ConfigureAwait(false)
                ? []
                : await ScanAsync(_prefix, After(uint.MaxValue), CancellationToken.None, MaxSmallTable + 1).ConfigureAwait(false)
        );
    }

    public virtual async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken)
    {
        uint hash = grainId.GetUniformHashCode();

        // Other grains may have the same hash.
        List<ReminderEntry> sameHash = await ScanAsync(PrefixOf(hash), After(hash), cancellationToken).ConfigureAwait(false);
        return new ReminderTableData(sameHash.Where(entry => entry.GrainId == grainId));
    }

    /// <summary>
    /// Reads the reminders of the grains whose hashes are in (begin, end]. The range wraps around unless begin &lt; end. A silo reads 30
    /// ranges at once. They share one read of a small table.
    /// </summary>
    public virtual async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        List<ReminderEntry> beginning = await _beginning.ReadAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (beginning.Count <= MaxSmallTable)
        {
            return new ReminderTableData(beginning.Where(entry => IsInRange(entry.GrainId.GetUniformHashCode(), begin, end)));
        }

        if (begin < end)
        {
            return new ReminderTableData(await ScanAsync(After(begin), After(end), cancellationToken).ConfigureAwait(false));
        }

        List<ReminderEntry>[] parts = await Task.WhenAll(
                ScanAsync(After(begin), After(uint.MaxValue), cancellationToken),
                ScanAsync(_prefix, After(end), cancellationToken)
            )
            .ConfigureAwait(false);
        return new ReminderTableData(parts.SelectMany(part => part));
    }

    public virtual async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await _clients.GetAsync(_options.Value).ConfigureAwait(false);
        LatticeRecord? record = await lattice.GetAsync(KeyOf(grainId, reminderName), cancellation: cancellationToken).ConfigureAwait(false);
        return record is null ? null : ReminderRow.Decode(record);
    }

    /// <summary>Writes a reminder, whatever its ETag is.</summary>
    /// <returns>The new ETag.</returns>
    public virtual async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await _clients.GetAsync(_options.Value).ConfigureAwait(false);
        ulong revision = await lattice
            .PutAsync(KeyOf(entry.GrainId, entry.ReminderName), ReminderRow.Encode(entry), cancellation: cancellationToken)
            .ConfigureAwait(false);
        return ETag.Of(revision);
    }

    public LatticeReminderOptions Options => _options.Value;

    /// <summary>Returns the operation that writes a reminder.</summary>
    public Operation Put(ReminderEntry entry) => Operation.Put(KeyOf(entry.GrainId, entry.ReminderName), ReminderRow.Encode(entry));

    /// <summary>Removes a reminder if it has the ETag.</summary>
    /// <returns>Whether it was removed.</returns>
    public virtual async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await _clients.GetAsync(_options.Value).ConfigureAwait(false);
        byte[] key = KeyOf(grainId, reminderName);
        var remove = new Command([ETag.Matches(key, eTag)], [Operation.Delete(key)]);
        return (await lattice.ExecuteAsync(remove, cancellationToken).ConfigureAwait(false)).Status == CommandStatus.Done;
    }

    public virtual async Task TestOnlyClearTable(CancellationToken cancellationToken)
    {
        ILatticeClient lattice = await _clients.GetAsync(_options.Value).ConfigureAwait(false);
        await foreach (
            ScannedRecord found in lattice
                .ScanAsync(_prefix, After(uint.MaxValue), keysOnly: true, cancellation: cancellationToken)
                .ConfigureAwait(false)
        )
        {
            await lattice.DeleteAsync(found.Key, cancellationToken).ConfigureAwait(false);
        }
    }

    // Orleans 10.2 has only these overloads. Later versions bind to those with a cancellation, because they are virtual.
    Task<ReminderTableData> IReminderTable.ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    Task<ReminderTableData> IReminderTable.ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    Task<ReminderEntry?> IReminderTable.ReadRow(GrainId grainId, string reminderName) =>
        ReadRow(grainId, reminderName, CancellationToken.None);

    Task<string?> IReminderTable.UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    Task<bool> IReminderTable.RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    Task IReminderTable.TestOnlyClearTable() => TestOnlyClearTable(CancellationToken.None);

    private async Task<List<ReminderEntry>> ScanAsync(byte[] from, byte[] to, CancellationToken cancellation, int maxCount = int.MaxValue)
    {
        ILatticeClient lattice = await _clients.GetAsync(_options.Value).ConfigureAwait(false);
        var entries = new List<ReminderEntry>();
        await foreach (ScannedRecord found in lattice.ScanAsync(from, to, cancellation: cancellation).ConfigureAwait(false))
        {
            entries.Add(ReminderRow.Decode(found.Record));
            if (entries.Count == maxCount)
            {
                break;
            }
        }

        return entries;
    }

    private static bool IsInRange(uint hash, uint begin, uint end) =>
        begin < end ? hash > begin && hash <= end : hash > begin || hash <= end;

    private byte[] KeyOf(GrainId grain, string name) => GrainKeys.Of(PrefixOf(grain.GetUniformHashCode()), grain, name);

    private byte[] PrefixOf(uint hash) =>
        [.. _prefix, .. Encoding.ASCII.GetBytes(hash.ToString("x8", CultureInfo.InvariantCulture)), (byte)'/'];

    /// <summary>Returns the first key after those with the prefix of the hash.</summary>
    private byte[] After(uint hash)
    {
        byte[] after = PrefixOf(hash);
        after[^1]++;
        return after;
    }
}

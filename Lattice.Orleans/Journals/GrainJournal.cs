using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Journals;

/// <summary>The record <c>head</c> of a journal, <c>GENERATION VERSION</c>. Every write requires that it is unchanged.</summary>
/// <param name="Generation">Number of times that the journal was cleared.</param>
/// <param name="Version">Number of its events.</param>
/// <param name="Revision">Revision of the record; null if there is none.</param>
internal readonly record struct JournalHead(int Generation, int Version, ulong? Revision);

/// <summary>An append that can be sent again until its outcome is known.</summary>
internal sealed record JournalAppend(JournalHead Before, int Events, IReadOnlyList<Operation> Writes);

/// <summary>The first record of an append, and the version of its last event.</summary>
internal sealed record StoredAppend(int End, ScannedRecord First);

/// <summary>
/// The records of a journaled grain, in one slot: <c>SERVICE/journals/{events/GRAIN}/…</c>. <c>GENERATION/events/VERSION</c> has the
/// events of one append, up to that version. <c>GENERATION/checked/snapshot</c> has a <see cref="JournalSnapshot"/>. Both are stored
/// like states.
/// </summary>
internal sealed class GrainJournal(string service, GrainId grain, LatticeLogConsistencyOptions options, ProviderClients clients)
{
    private const string Snapshot = "checked/snapshot";

    // Version 0.4.0 wrote this one without comparing it with the state. It is never read.
    private const string UncheckedSnapshot = "snapshot";

    private readonly byte[] _prefix = GrainKeys.PrefixOfJournal(service, grain);
    private readonly StateParts _parts = new(RecordKey.Prefix(service, Folders.StateParts));

    private byte[] HeadKey => GrainKeys.HeadOfJournal(_prefix);

    private byte[] InitialKey => GrainKeys.InitialOfJournal(_prefix);

    public async Task<JournalHead> ReadHeadAsync()
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        LatticeRecord? record = await lattice.GetAsync(HeadKey).ConfigureAwait(false);
        return record?.Text.Split(' ') is [var generation, var version] ? new(Parse(generation), Parse(version), record.Revision) : default;
    }

    public async Task<JournalSnapshot?> ReadSnapshotAsync(JournalHead head)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        (_, ReadOnlyMemory<byte>? stored) = await _parts
            .ReadAsync(lattice, KeyOf(head, Snapshot), CancellationToken.None)
            .ConfigureAwait(false);
        return stored is { } value ? JournalSnapshot.Decode(value) : null;
    }

    /// <summary>Returns the random id of the append that ends with a version; null if there is none.</summary>
    public async Task<string?> ReadAppendIdAsync(JournalHead head, int version)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        LatticeRecord? record = await lattice.GetAsync(EventsOf(head, version)).ConfigureAwait(false);
        return record is null ? null : StateValue.IdOf(record.Value);
    }

    /// <summary>Lists the appends that end after a version, up to the head. A restore may have undone some of them.</summary>
    /// <param name="head">The head.</param>
    /// <param name="after">The version.</param>
    /// <param name="wanted">The number of appends that are fetched first; 0: a full page.</param>
    public async IAsyncEnumerable<StoredAppend> ScanAsync(JournalHead head, int after, int wanted = 0)
    {
        if (after >= head.Version)
        {
            yield break;
        }

        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        var range = new KeyRange(EventsOf(head, after + 1L), EventsOf(head, head.Version + 1L));
        await foreach (
            ScannedRecord found in ILimitedScans.Of(lattice, range, (uint)wanted, keysOnly: false, default).ConfigureAwait(false)
        )
        {
            yield return new StoredAppend(Parse(found.KeyText[(found.KeyText.LastIndexOf('/') + 1)..]), found);
        }
    }

    public async Task<ReadOnlyMemory<byte>> ReadEventsAsync(StoredAppend append)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        (_, ReadOnlyMemory<byte>? events) = await _parts
            .ReadAsync(lattice, append.First.Key.ToArray(), append.First.Record, CancellationToken.None)
            .ConfigureAwait(false);
        return events ?? default;
    }

    public JournalAppend Prepare(JournalHead head, int count, ReadOnlyMemory<byte> events) =>
        new(head, count, _parts.Write(EventsOf(head, (long)head.Version + count), events, options.Compress).Writes);

    /// <summary>Returns the head after the append; null if another activation has changed the journal.</summary>
    public async Task<JournalHead?> AppendAsync(JournalAppend append)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        JournalHead after = append.Before with { Version = checked(append.Before.Version + append.Events) };
        CommandResult result = await lattice
            .ExecuteAsync(new Command([Is(append.Before)], [Put(after), .. append.Writes]))
            .ConfigureAwait(false);
        if (result.Status == CommandStatus.Done)
        {
            return after with { Revision = result.Revision };
        }

        // An earlier attempt may have been applied. All its records have one revision.
        LatticeRecord? stored = await lattice.GetAsync(append.Writes[0].Key).ConfigureAwait(false);
        return stored is not null && StateValue.IdOf(stored.Value) == StateValue.IdOf(append.Writes[0].Value)
            ? after with
            {
                Revision = stored.Revision,
            }
            : null;
    }

    /// <summary>Creates the journal unless it exists, and returns its head. That is written last, so all events count or none.</summary>
    public async Task<JournalHead> BeginWithAsync(IAsyncEnumerable<JournalAppend> appends)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        Condition[] isNew = [Condition.IsAbsent(HeadKey)];
        int version = 0;
        await foreach (JournalAppend append in appends.ConfigureAwait(false))
        {
            await lattice.ExecuteAsync(new Command(isNew, append.Writes)).ConfigureAwait(false);
            version += append.Events;
        }

        Operation initial = Operation.Put(InitialKey, Encoding.ASCII.GetBytes(version.ToString(CultureInfo.InvariantCulture)));
        await lattice.ExecuteAsync(new Command(isNew, [Put(new JournalHead(0, version, Revision: null)), initial])).ConfigureAwait(false);
        return await ReadHeadAsync().ConfigureAwait(false);
    }

    public async Task<int> CountInitialEventsAsync()
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        return await lattice.GetAsync(InitialKey).ConfigureAwait(false) is { } record ? Parse(record.Text) : 0;
    }

    public async Task WriteSnapshotAsync(JournalHead head, JournalSnapshot snapshot)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        byte[] key = KeyOf(head, Snapshot);
        byte[] former = KeyOf(head, UncheckedSnapshot);
        (IReadOnlyList<Operation> writes, int parts) = _parts.Write(key, snapshot.Encode(), options.Compress);
        Operation[] deletes = [.. DeleteParts(key, kept: parts), Operation.Delete(former), .. DeleteParts(former, kept: 0)];
        await lattice.ExecuteAsync(new Command([Is(head)], [.. writes, .. deletes])).ConfigureAwait(false);
    }

    /// <summary>Begins an empty generation, and then deletes the records of the earlier ones.</summary>
    public async Task<JournalHead> ClearAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        while (true)
        {
            JournalHead before = await ReadHeadAsync().ConfigureAwait(false);
            var after = new JournalHead(before.Generation + 1, 0, null);
            CommandResult result = await lattice.ExecuteAsync(new Command([Is(before)], [Put(after)]), cancellation).ConfigureAwait(false);
            if (result.Status == CommandStatus.Done)
            {
                (byte[] first, byte[] end) = (KeyOf(default, ""), KeyOf(after, ""));
                await lattice.DeleteRangeAsync(new KeyRange(first, end), cancellation).ConfigureAwait(false);
                await lattice
                    .DeleteRangeAsync(new KeyRange(_parts.KeyOf(first, 0), _parts.KeyOf(end, 0)), cancellation)
                    .ConfigureAwait(false);
                return after with { Revision = result.Revision };
            }
        }
    }

    private static int Parse(string number) => int.Parse(number, NumberStyles.None, CultureInfo.InvariantCulture);

    private IEnumerable<Operation> DeleteParts(byte[] key, int kept) =>
        Enumerable.Range(kept + 1, StateValue.MaxParts - kept).Select(part => Operation.Delete(_parts.KeyOf(key, part)));

    private Condition Is(JournalHead head) => new StateETag(head.Revision, Parts: 0).Matches(HeadKey);

    private Operation Put(JournalHead head) =>
        Operation.Put(HeadKey, Encoding.ASCII.GetBytes(FormattableString.Invariant($"{head.Generation} {head.Version}")));

    private byte[] EventsOf(JournalHead head, long version) => KeyOf(head, FormattableString.Invariant($"events/{version:D10}"));

    private byte[] KeyOf(JournalHead head, string name) =>
        [.. _prefix, .. Encoding.ASCII.GetBytes(FormattableString.Invariant($"{head.Generation:D6}/{name}"))];
}

using System.Globalization;
using System.Text;
using Lattice.Client;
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

/// <summary>
/// The records of a journaled grain, in one slot: <c>SERVICE/journals/{events/GRAIN}/…</c>. <c>GENERATION/events/VERSION</c> has the
/// events of one append, up to that version. <c>GENERATION/snapshot</c> has a line with a version, and the state. Both are stored like
/// states.
/// </summary>
internal sealed class GrainJournal(string service, GrainId grain, LatticeLogConsistencyOptions options, ProviderClients clients)
{
    private readonly byte[] _prefix = RecordKey.PrefixOfSlot(RecordKey.Prefix(service, "journals"), grain, "events");
    private readonly StateParts _parts = new(RecordKey.Prefix(service, "state-parts"));

    private byte[] HeadKey => [.. _prefix, .. "head"u8];

    public async Task<JournalHead> ReadHeadAsync()
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        LatticeRecord? record = await lattice.GetAsync(HeadKey).ConfigureAwait(false);
        return record?.Text.Split(' ') is [var generation, var version] ? new(Parse(generation), Parse(version), record.Revision) : default;
    }

    /// <summary>Returns the version 0 if there is no snapshot up to the head.</summary>
    public async Task<(int Version, ReadOnlyMemory<byte> State)> ReadSnapshotAsync(JournalHead head)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        if (
            (await _parts.ReadAsync(lattice, KeyOf(head, "snapshot"), CancellationToken.None).ConfigureAwait(false)).State is not { } stored
        )
        {
            return default;
        }

        int end = stored.Span.IndexOf((byte)'\n');
        return Parse(Encoding.ASCII.GetString(stored.Span[..end])) is var version && version <= head.Version
            ? (version, stored[(end + 1)..])
            : default;
    }

    /// <summary>Reads the appends that end after a version, up to the head. Each comes with its last version.</summary>
    public async IAsyncEnumerable<(int Version, ReadOnlyMemory<byte> Events)> ReadAsync(JournalHead head, int after)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        await foreach (
            ScannedRecord found in lattice.ScanAsync(EventsOf(head, after + 1L), EventsOf(head, head.Version + 1L)).ConfigureAwait(false)
        )
        {
            (_, ReadOnlyMemory<byte>? events) = await _parts
                .ReadAsync(lattice, found.Key.ToArray(), found.Record, default)
                .ConfigureAwait(false);
            yield return (Parse(found.KeyText[(found.KeyText.LastIndexOf('/') + 1)..]), events ?? default);
        }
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

    public async Task WriteSnapshotAsync(JournalHead head, ReadOnlyMemory<byte> state)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        byte[] key = KeyOf(head, "snapshot");
        byte[] value = [.. Encoding.ASCII.GetBytes(head.Version.ToString(CultureInfo.InvariantCulture)), (byte)'\n', .. state.Span];
        (IReadOnlyList<Operation> writes, int parts) = _parts.Write(key, value, options.Compress);
        IEnumerable<Operation> deletes = Enumerable
            .Range(parts + 1, StateValue.MaxParts - parts)
            .Select(part => Operation.Delete(_parts.KeyOf(key, part)));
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

    private Condition Is(JournalHead head) => new StateETag(head.Revision, Parts: 0).Matches(HeadKey);

    private Operation Put(JournalHead head) =>
        Operation.Put(HeadKey, Encoding.ASCII.GetBytes(FormattableString.Invariant($"{head.Generation} {head.Version}")));

    private byte[] EventsOf(JournalHead head, long version) => KeyOf(head, FormattableString.Invariant($"events/{version:D10}"));

    private byte[] KeyOf(JournalHead head, string name) =>
        [.. _prefix, .. Encoding.ASCII.GetBytes(FormattableString.Invariant($"{head.Generation:D6}/{name}"))];
}

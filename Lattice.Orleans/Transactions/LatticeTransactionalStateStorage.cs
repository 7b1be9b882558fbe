using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Lattice.Orleans.Serializers;
using Lattice.Protocol.Threading;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Transactions;

/// <summary>
/// Stores one transactional state: a record for each committed or prepared state, and a header that says which of them are valid.
/// All are in one slot, so that one command changes them together.
/// </summary>
/// <param name="prefix">Beginning of the records' keys.</param>
/// <param name="grain">The grain.</param>
/// <param name="options">Options of the provider.</param>
/// <param name="serializer">Serializer of the provider.</param>
/// <param name="clients">The clients.</param>
/// <param name="former">The state as Orleans keeps it without this provider.</param>
internal sealed class LatticeTransactionalStateStorage<TState>(
    byte[] prefix,
    GrainId grain,
    LatticeTransactionalStateStorageOptions options,
    StateSerializer serializer,
    ProviderClients clients,
    FormerTransactionalState<TState> former
) : ITransactionalStateStorage<TState>
    where TState : class, new()
{
    private readonly byte[] _headerKey = GrainKeys.HeaderOfTransactionalState(prefix);

    // The stored header, encoded: the transaction protocol changes its metadata in place. Null until the state is loaded, and after a
    // failed store.
    private ReadOnlyMemory<byte>? _header;
    private ulong _revision;
    private string? _etag;

    // Needed only if the application has a copier of its own, whose copies lack the values of other versions.
    private StateObjects? _kept;

    // The classes of the states that the next store writes.
    private readonly HashSet<TypeShape> _classes = [];

    /// <summary>
    /// Reads the stored state. A store whose outcome was unknown, even that of an earlier activation, has either happened before or is
    /// rejected when it arrives: reading changes the header's revision, on which each store depends. Otherwise a transaction could be
    /// committed here after its other participants have learned that it was not.
    /// </summary>
    public async Task<TransactionalStorageLoadResponse<TState>> Load()
    {
        _header = null;

        // These continue on the grain's scheduler, where another provider's grain storage expects its calls.
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(true);
        LatticeRecord? stored = await lattice.GetAsync(_headerKey).ConfigureAwait(true);
        if (stored is null or { Value.IsEmpty: true })
        {
            await former.RequireNoneAsync().ConfigureAwait(false);
        }
        else
        {
            // The grain neither waits for the grain storage nor fails with it.
            TaskWaits.Observe(former.WarnIfExistsAsync());
        }

        while (true)
        {
            // An erased grain still has to answer the participants of its transactions. Without a header, it accepts no late store.
            if (stored is null && clients.Closed.FindRefusal(_headerKey) is not null)
            {
                (_header, _revision, _etag) = (ReadOnlyMemory<byte>.Empty, 0, null);
                return ResponseOf(new TransactionHeader(), []);
            }

            // An empty header: loaded, but never stored.
            CompareAndSetResult fence = await lattice
                .CompareAndSetAsync(
                    _headerKey,
                    stored is null ? Expected.Absent : Expected.Revision(stored.Revision),
                    stored?.Value ?? default
                )
                .ConfigureAwait(false);
            if (!fence.Succeeded)
            {
                stored = fence.Present;
                continue;
            }

            ReadOnlyMemory<byte> value = stored?.Value ?? default;
            TransactionHeader header = HeaderOf(value);
            LatticeRecord?[] states = await Task.WhenAll(header.States.Select(state => lattice.GetAsync(KeyOf(state))))
                .ConfigureAwait(false);
            if (states.All(state => state?.Revision < fence.Revision))
            {
                List<PendingTransactionState<TState>> loaded = await DeserializeAsync(states!).ConfigureAwait(false);
                (_header, _revision, _etag) = (value, fence.Revision, ETagOf(header));
                return ResponseOf(header, loaded);
            }

            stored = await lattice.GetAsync(_headerKey).ConfigureAwait(false);
            if (stored?.Revision == fence.Revision)
            {
                throw new InvalidOperationException(
                    $"The transactional state '{Encoding.UTF8.GetString(prefix)}' is incomplete: its header names states "
                        + "that do not exist. Restore the records with this prefix from a backup."
                );
            }
        }
    }

    /// <summary>Changes the stored state if no other activation has changed it.</summary>
    /// <exception cref="InconsistentStateException">Another activation has changed the state. Nothing was stored.</exception>
    public async Task<string> Store(
        string? expectedETag,
        TransactionalStateMetaData metadata,
        List<PendingTransactionState<TState>>? statesToPrepare,
        long? commitUpTo,
        long? abortAfter
    )
    {
        TransactionHeader header = HeaderOf(
            _header ?? throw new InvalidOperationException("The state must be loaded before it can be stored.")
        );
        if (expectedETag != _etag)
        {
            throw new InconsistentStateException("The ETag is not that of the loaded state. Nothing was stored.", _etag, expectedETag);
        }

        RequireOpen(header, metadata, prepares: statesToPrepare is [_, ..]);
        _classes.Clear();

        // Encodes everything before the first await, because the caller continues to change the metadata.
        IReadOnlyList<IReadOnlyList<Operation>> commands = Plan(
            header,
            metadata,
            statesToPrepare ?? [],
            commitUpTo ?? 0,
            abortAfter ?? long.MaxValue
        );
        _header = null;
        await serializer.RequireRegisteredAsync(_classes, CancellationToken.None).ConfigureAwait(false);
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        foreach (IReadOnlyList<Operation> operations in commands)
        {
            CommandResult result = await lattice
                .ExecuteAsync(new Command([Condition.HasRevision(_headerKey, _revision)], operations))
                .ConfigureAwait(false);
            if (result.Status != CommandStatus.Done)
            {
                string? stored = result.Records[0] is { } present ? ETagOf(HeaderOf(present.Value)) : null;
                throw new InconsistentStateException(
                    $"The transactional state of the grain {grain} was changed by another activation or a restore. Repeat the transaction.",
                    stored,
                    expectedETag
                );
            }

            _revision = result.Revision;
        }

        _header = commands[^1][0].Value;
        _etag = ETag.Of(header.Version + 1);
        return _etag;
    }

    /// <summary>During its erasure, a grain only ends what was decided before.</summary>
    /// <exception cref="InvalidOperationException">The store has further work.</exception>
    private void RequireOpen(TransactionHeader header, TransactionalStateMetaData metadata, bool prepares)
    {
        if (clients.Closed.FindRefusal(_headerKey) is not { } refusal)
        {
            return;
        }

        var decisions = metadata.CommitRecords.ExceptBy(header.Metadata.CommitRecords.Keys, commit => commit.Key).ToList();
        if (prepares || decisions.Count > 0 || _revision == 0)
        {
            _header = null;
            decisions.ForEach(commit => CancelOthers(commit.Key, commit.Value));
            throw new InvalidOperationException(refusal);
        }
    }

    /// <summary>After a failed store, Orleans leaves the other grains locked until they ask, a minute later.</summary>
    private void CancelOthers(Guid transaction, CommitRecord refused)
    {
        foreach (ParticipantId other in refused.WriteParticipants.Where(participant => participant.Reference.GrainId != grain))
        {
            ITransactionalResourceExtension state = other.Reference.AsReference<ITransactionalResourceExtension>();
            TaskWaits.Observe(state.Cancel(other.Name, transaction, refused.Timestamp, TransactionalStatus.PresumedAbort));
        }
    }

    /// <summary>Returns the operations of each command. The first one writes the header.</summary>
    private IReadOnlyList<IReadOnlyList<Operation>> Plan(
        TransactionHeader header,
        TransactionalStateMetaData metadata,
        List<PendingTransactionState<TState>> prepared,
        long commitUpTo,
        long abortAfter
    )
    {
        long committed = Math.Max(commitUpTo, header.Committed);
        var commands = new StoreCommands(header, changed =>
            Operation.Put(_headerKey, serializer.WriteChecked(changed, grain).Bytes.ToMemory())
        );

        // The committed state replaces earlier ones.
        List<PendingTransactionState<TState>> needed =
        [
            .. prepared.Where(state => state.SequenceId >= committed).OrderBy(s => s.SequenceId),
        ];
        foreach (long aborted in header.States.Where(s => s > abortAfter && needed.TrueForAll(n => n.SequenceId != s)).Reverse())
        {
            commands.Add(aborted, Operation.Delete(KeyOf(aborted)));
        }

        foreach (PendingTransactionState<TState> state in needed)
        {
            commands.Add(state.SequenceId, Operation.Put(KeyOf(state.SequenceId), Serialize(state)));
        }

        return commands.Commit(committed, metadata, state => Operation.Delete(KeyOf(state)));
    }

    private async Task<List<PendingTransactionState<TState>>> DeserializeAsync(LatticeRecord[] records)
    {
        List<PendingTransactionState<TState>> states = [];
        foreach (LatticeRecord record in records)
        {
            (PendingTransactionState<TState> state, _kept) = await serializer
                .LoadAsync<PendingTransactionState<TState>>(new BinaryData(record.Value), CancellationToken.None)
                .ConfigureAwait(false);
            states.Add(state);
        }

        return states;
    }

    private TransactionalStorageLoadResponse<TState> ResponseOf(TransactionHeader header, List<PendingTransactionState<TState>> stored)
    {
        return new TransactionalStorageLoadResponse<TState>(
            _etag,
            stored.Find(state => state.SequenceId == header.Committed)?.State ?? new TState(),
            header.Committed,
            header.Metadata,
            [.. stored.Where(state => state.SequenceId > header.Committed)]
        );
    }

    private TransactionHeader HeaderOf(ReadOnlyMemory<byte> value)
    {
        TransactionHeader header = value.IsEmpty ? new() : serializer.Deserialize<TransactionHeader>(new BinaryData(value));
        RecordFormat.Check(header.Format, "The transactional state of the grain");
        return header;
    }

    private static string? ETagOf(TransactionHeader header) => header.Version == 0 ? null : ETag.Of(header.Version);

    private byte[] KeyOf(long state) => [.. prefix, .. Encoding.ASCII.GetBytes(state.ToString(CultureInfo.InvariantCulture))];

    private ReadOnlyMemory<byte> Serialize(PendingTransactionState<TState> state)
    {
        WrittenState written = serializer.WriteChecked(state, grain, _kept);
        _kept = written.Kept;
        _classes.UnionWith(written.Classes);
        return written.Bytes.ToMemory();
    }
}

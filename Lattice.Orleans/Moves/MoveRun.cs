using System.Data.Common;
using System.IO.Hashing;
using System.Reflection;
using System.Text;
using Lattice.Client;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Journals;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;

namespace Lattice.Orleans.Moves;

/// <summary>One pass over the states of a former store.</summary>
/// <param name="storages">The storages with <c>MoveFrom</c> that take part.</param>
/// <param name="kinds">The states of the silo's grain classes.</param>
/// <param name="copies">Whether missing states are copied, or only reported.</param>
internal sealed class MoveRun(LatticeGrainStorage[] storages, MovedKinds kinds, bool copies)
{
    private const int Concurrency = 32;

    private static readonly MethodInfo Compare = typeof(FormerStorage).GetMethod(nameof(FormerStorage.CompareAsync))!;
    private static readonly MethodInfo IncludesLog = typeof(JournalProvider).GetMethod(nameof(JournalProvider.IncludesLogAsync))!;

    private readonly Lock _gate = new();

    // For each storage of which the store has states: whether Lattice has a record for all of them.
    private readonly Dictionary<string, bool> _hasAll = new(StringComparer.Ordinal);

    // Hashes of the states that the store has listed.
    private readonly HashSet<UInt128> _listed = [];

    public MoveReport Report { get; } = new();

    public bool FoundReminders { get; private set; }

    public async Task RunAsync(FormerStore store, string service, CancellationToken cancellation)
    {
        await Task.WhenAll(storages.Where(_ => copies).Select(storage => storage.Former!.NoteBeginAsync(cancellation)))
            .ConfigureAwait(false);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Concurrency, CancellationToken = cancellation };
        await Parallel.ForEachAsync(store.ListAsync(service, kinds, cancellation), parallel, HandleAsync).ConfigureAwait(false);
        foreach (LatticeGrainStorage storage in storages)
        {
            IAsyncEnumerable<StateId> unlisted = storage
                .Former!.Receipts.ListAsync(cancellation)
                .Where(id => !_listed.Contains(HashOf(id)));
            await Parallel.ForEachAsync(unlisted, parallel, (id, token) => ReportIfDeletedAsync(storage, id, token)).ConfigureAwait(false);
        }

        // Storages with another former provider may move from another store.
        string[] providers = [.. storages.Where(storage => _hasAll.ContainsKey(storage.Name)).Select(storage => storage.Former!.Name)];
        foreach (LatticeGrainStorage storage in storages.Where(storage => providers.Contains(storage.Former!.Name)))
        {
            try
            {
                await storage.Former!.SetFinishedAsync(_hasAll.GetValueOrDefault(storage.Name, true), cancellation).ConfigureAwait(false);
            }
            catch (LatticeAccessException) when (!copies)
            {
                // A comparison also works with a token that only reads.
            }
        }
    }

    private static UInt128 HashOf(StateId id) => XxHash128.HashToUInt128(id.Encode());

    private static Task<CopyStatus> StatusAsync(
        LatticeGrainStorage storage,
        StateKind kind,
        StateId id,
        bool copies,
        CancellationToken cancellation
    ) => (Task<CopyStatus>)Compare.MakeGenericMethod(kind.State).Invoke(storage.Former, [id, copies, cancellation])!;

    private static string? Describe(CopyStatus status, string key) =>
        status switch
        {
            CopyStatus.Copied => null,
            CopyStatus.NotCopied => "is not in Lattice. Run the copy.",
            CopyStatus.NotInFormer => "is not found by the provider in MoveFrom. Check that it uses this database.",
            CopyStatus.ChangedInFormer =>
                $"has changed in the former store since it was copied. Stop the old silos. To copy it again, delete the record '{key}'.",
            CopyStatus.Unfaithful =>
                $"has lost fields in the copy. Give the storage the former one's GrainStorageSerializer, and delete the record '{key}'.",
            _ => "differs, and has no receipt of a copy. If the one in Lattice is newer, delete the state in the former store.",
        };

    private async ValueTask HandleAsync(FormerItem item, CancellationToken cancellation)
    {
        switch (item)
        {
            case FormerItem.State state:
                await CompareAsync(state, cancellation).ConfigureAwait(false);
                break;
            case FormerItem.Row row:
                await CompareAsync(row, cancellation).ConfigureAwait(false);
                break;
            case FormerItem.Unknown unknown:
                NoteUnknown($"'{unknown.Key}'");
                break;
            case FormerItem.Reminders:
                FoundReminders = true;
                break;
            default:
                lock (_gate)
                {
                    Report.OtherRecords++;
                }

                break;
        }
    }

    /// <summary>Such a state may belong to any storage.</summary>
    private void NoteUnknown(string state) =>
        Note(
            [.. storages.Select(storage => storage.Name)],
            isInLattice: false,
            $"No grain class of this silo keeps the state {state} in a grain storage. If its class is generic, call the grain once. "
                + "If it is a transactional state, remove Lattice's transactional storage: it cannot move there. "
                + "Only if it is obsolete, delete it in the former store."
        );

    private async Task CompareAsync(FormerItem.Row row, CancellationToken cancellation)
    {
        // A receipt does not settle this: a call with any of the spellings copies the row.
        if (row.Candidates.Count > 0)
        {
            Note(
                [.. row.Candidates.Select(grain => kinds.Of(new StateId(row.Name, grain))!.Storage)],
                isInLattice: false,
                $"The state '{row.Name}' of a grain like {string.Join(" or ", row.Candidates)} is ambiguous: its row lacks the class, "
                    + "or the case and leading zeros of the key. Pass FormerStore.AdoNet a function 'identify' that returns its grain."
            );
            return;
        }

        HashSet<GrainId> owners = [];
        foreach (LatticeGrainStorage storage in storages)
        {
            owners.UnionWith(await storage.Former!.Receipts.FindGrainsAsync(row.Name, row.Key, cancellation).ConfigureAwait(false));
        }

        foreach (GrainId owner in owners)
        {
            await CompareAsync(new FormerItem.State(new StateId(row.Name, owner)), cancellation).ConfigureAwait(false);
        }

        if (owners.Count == 0 && !row.IsCleared)
        {
            NoteUnknown($"'{row.Name}' with the key {row.Key}");
        }
    }

    private async Task CompareAsync(FormerItem.State state, CancellationToken cancellation)
    {
        lock (_gate)
        {
            _listed.Add(HashOf(state.Id));
        }

        string name = $"'{state.Id.Name}' of the grain {state.Id.Grain}";
        if (kinds.Of(state.Id) is not { } kind)
        {
            NoteUnknown(name);
            return;
        }

        if (Array.Find(storages, storage => storage.Name == kind.Storage) is not { } target)
        {
            Note(
                storage: [],
                isInLattice: false,
                $"The state {name} is in the storage '{kind.Storage}'. Make that a Lattice storage with MoveFrom."
            );
            return;
        }

        try
        {
            CopyStatus status = await StatusAsync(target, kind, state.Id, copies, cancellation).ConfigureAwait(false);
            if (status != CopyStatus.ClearedInFormer)
            {
                string? difference = Describe(status, Encoding.UTF8.GetString(target.States.KeyOf(state.Id)))
                    ?? await CompareJournalAsync(kind, state.Id.Grain).ConfigureAwait(false);
                bool isInLattice = status is not (CopyStatus.NotCopied or CopyStatus.NotInFormer);
                Note([kind.Storage], isInLattice, difference is null ? null : $"The state {name} {difference}");
            }
        }
        catch (Exception e) when (e is not (DbException or TimeoutException) && IndexRepair.IsCausedByState(e))
        {
            Note([kind.Storage], isInLattice: false, $"The state {name} cannot be copied: {e.Message}");
        }
    }

    /// <summary>A copied state that the store does not list may have been deleted there, or may be from another store.</summary>
    private async ValueTask ReportIfDeletedAsync(LatticeGrainStorage storage, StateId id, CancellationToken cancellation)
    {
        if (
            kinds.Of(id) is { } kind
            && kind.Storage == storage.Name
            && await StatusAsync(storage, kind, id, copies: false, cancellation).ConfigureAwait(false) == CopyStatus.ChangedInFormer
        )
        {
            string difference = Describe(CopyStatus.ChangedInFormer, Encoding.UTF8.GetString(storage.States.KeyOf(id)))!;
            Note(storage: [], isInLattice: true, $"The state '{id.Name}' of the grain {id.Grain} {difference}");
        }
    }

    /// <summary>A journal reads the copy of a log only once, when it begins.</summary>
    private async Task<string?> CompareJournalAsync(StateKind kind, GrainId grain)
    {
        if (kinds.JournalProviderOf(kind) is not { } provider)
        {
            return null;
        }

        var includes = (Task<bool>)IncludesLog.MakeGenericMethod(kind.State.GenericTypeArguments).Invoke(provider, [kind.Class, grain])!;
        return await includes.ConfigureAwait(false)
            ? null
            : "is a log with events that the grain's journal lacks. Raise them again, and delete the log in the former store.";
    }

    /// <param name="storage">The storages that the state may belong to.</param>
    /// <param name="isInLattice">Whether Lattice has a record for it.</param>
    /// <param name="difference">Null if there is none.</param>
    private void Note(string[] storage, bool isInLattice, string? difference)
    {
        lock (_gate)
        {
            foreach (string name in storage)
            {
                _hasAll[name] = isInLattice && _hasAll.GetValueOrDefault(name, true);
            }

            if (difference is null)
            {
                Report.States++;
            }
            else
            {
                Report.AddDifference(difference);
            }
        }
    }
}

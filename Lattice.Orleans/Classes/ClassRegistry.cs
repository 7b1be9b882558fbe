using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Lattice.Orleans.Layouts;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Keeps this silo's copy of the <see cref="ClassLayout"/> in one cluster. A class is in the stored layout before the silo writes an object
/// of it. So a silo that meets an unknown member finds it by reading the layout again.
/// </summary>
internal sealed class ClassRegistry : IDisposable
{
    // Each conflict means that another silo has made its change.
    private const int MaxConflicts = 100;
    private const int MaxStrangers = 10_000;

    private readonly OwnClasses _own;
    private readonly ExactJson _json;
    private readonly ServiceOwner _owner;
    private readonly ProviderClients _clients;
    private readonly TimeProvider _time;
    private readonly Lazy<StoredKind[]> _kinds;
    private readonly SemaphoreSlim _turn = new(1);

    // The classes that the stored layout has in this silo's version.
    private readonly ConcurrentDictionary<Type, bool> _registered = new();

    // The stored members that the layout lacked after they were met.
    private readonly ConcurrentDictionary<string, bool> _strangers = new(StringComparer.Ordinal);
    private volatile KnownClasses _known;
    private volatile bool _isLoaded;
    private ulong? _mergedRevision;

    public ClassRegistry(LatticeProviderOptions options, IServiceProvider services)
    {
        (_own, _json) = (services.GetRequiredService<OwnClasses>(), services.GetRequiredService<ExactJson>());
        (_owner, _clients) = (services.GetRequiredService<ServiceOwner>(), services.GetRequiredService<ProviderClients>());
        (Options, _time) = (options, ProviderClock.Of(services));
        _kinds = new(() => Array.FindAll(services.GetRequiredService<StoredKind[]>(), kind => kind.IsExact && IsFor(kind.Options)));
        _known = new KnownClasses(ClassLayout.None, _own, _json, Today);
    }

    /// <summary>The options of one of the providers that use the cluster.</summary>
    public LatticeProviderOptions Options { get; }

    public IClassHistory History => _known;

    private DateOnly Today => DateOnly.FromDateTime(_time.GetUtcNow().UtcDateTime);

    private string Service => _owner.Service;

    private StateParts Parts => new(RecordKey.Prefix(Service, Folders.StateParts));

    public bool IsFor(LatticeProviderOptions options) => options == Options || options.SharesClusterWith(Options);

    /// <summary>Describes the silo's classes, which takes long only the first time.</summary>
    public void Prepare() => AddAll(Begin(ClassLayout.None), added: [], fitting: []);

    /// <exception cref="OrleansConfigurationException">The silo must not use the stored data.</exception>
    public ValueTask RequireLoadedAsync(CancellationToken cancellation) =>
        _isLoaded ? ValueTask.CompletedTask : new(InTurnAsync(() => !_isLoaded, added: null, cancellation));

    /// <summary>Call it before objects of some classes are stored.</summary>
    /// <exception cref="InvalidOperationException">One does not fit its former versions.</exception>
    public ValueTask RequireRegisteredAsync(IReadOnlyCollection<TypeShape> classes, CancellationToken cancellation) =>
        _isLoaded && classes.All(IsRegistered) ? ValueTask.CompletedTask : new(RegisterAsync(classes, cancellation));

    /// <summary>Whether another read of the layout could tell more about some <see cref="ReadFindings.Strangers"/>.</summary>
    public bool MayExplain(HashSet<string>? strangers) => strangers is not null && !strangers.All(_strangers.ContainsKey);

    public async Task ExplainAsync(HashSet<string> strangers, CancellationToken cancellation)
    {
        await InTurnAsync(() => MayExplain(strangers), added: null, cancellation).ConfigureAwait(false);
        foreach (string stranger in strangers.Take(MaxStrangers - _strangers.Count))
        {
            _strangers[stranger] = true;
        }
    }

    /// <summary>Reads the layout, and adds the silo's classes if it lacks them.</summary>
    public Task RefreshAsync(CancellationToken cancellation) => InTurnAsync(() => true, added: [], cancellation);

    /// <summary>Returns the history that this silo would have, and what it would have to declare. It changes nothing.</summary>
    public async Task<(IClassHistory History, List<string> Conflicts)> InspectAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await _clients.GetAsync(Options).ConfigureAwait(false);
        (_, ClassLayout stored) = await ReadAsync(lattice, cancellation).ConfigureAwait(false);
        ClassMerge merge = Begin(stored);
        List<string> conflicts = AddAll(merge, added: [], fitting: []);
        var known = new KnownClasses(merge.Result, _own, _json, Today);
        return (known, [.. conflicts.Union(await CheckNewKindsAsync(lattice, stored, known, cancellation).ConfigureAwait(false))]);
    }

    public void Dispose() => _turn.Dispose();

    private bool IsRegistered(TypeShape shape) => _registered.ContainsKey(shape.Type) || _own.Of(shape.Type) is null;

    private async Task RegisterAsync(IReadOnlyCollection<TypeShape> classes, CancellationToken cancellation)
    {
        Type[] types = [.. classes.Select(shape => shape.Type)];
        await InTurnAsync(() => !_isLoaded || !classes.All(IsRegistered), types, cancellation).ConfigureAwait(false);
        foreach (TypeShape conflicting in classes.Where(shape => !IsRegistered(shape)))
        {
            _known.RequireFitting(_own.Of(conflicting.Type)!);
        }
    }

    /// <param name="isNeeded">Is asked when it is this caller's turn.</param>
    /// <param name="added">Further classes to store with the silo's own; null if the layout is only read.</param>
    /// <param name="cancellation">Ends the wait.</param>
    private async Task InTurnAsync(Func<bool> isNeeded, Type[]? added, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            for (int conflicts = 0; isNeeded() && !await TryMergeAsync(added, cancellation).ConfigureAwait(false); conflicts++)
            {
                if (conflicts == MaxConflicts)
                {
                    throw new LatticeOverloadedException($"Other silos keep changing the layout of '{Service}'. Try again.");
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns false if another silo has changed the layout meanwhile.</summary>
    private async Task<bool> TryMergeAsync(Type[]? added, CancellationToken cancellation)
    {
        ILatticeClient lattice = await _clients.GetAsync(Options).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        if (!_isLoaded)
        {
            await _owner.RequireAsync(lattice, cancellation).ConfigureAwait(false);
        }

        (LatticeRecord? record, ClassLayout stored) = await ReadAsync(lattice, cancellation).ConfigureAwait(false);
        if (record is not null && record.Revision == _mergedRevision && _known.Today == Today && added is null or [])
        {
            return true;
        }

        ClassMerge merge = Begin(stored);
        List<Type> fitting = [];
        List<string> conflicts = AddAll(merge, added ?? [], fitting);
        var known = new KnownClasses(merge.Result, _own, _json, Today);
        if (_registered.IsEmpty)
        {
            RequireNone(conflicts);
            RequireNone(await CheckNewKindsAsync(lattice, stored, known, cancellation).ConfigureAwait(false));
        }

        // Reads need only the result. They go on while full disks or a quota refuse its write.
        (_known, _isLoaded) = (known, true);
        if (!merge.HasAdded)
        {
            fitting.ForEach(type => _registered[type] = true);
        }

        if ((merge.HasAdded || merge.HasRenewed) && added is not null)
        {
            return await TryStoreAsync(lattice, record, merge.Result, fitting, cancellation).ConfigureAwait(false);
        }

        _mergedRevision = merge.HasAdded || merge.HasRenewed ? null : record?.Revision;
        return true;
    }

    private static void RequireNone(IReadOnlyCollection<string> conflicts)
    {
        if (conflicts.Count > 0)
        {
            throw new OrleansConfigurationException(
                $"The stored classes have changed in a way that needs a decision. Nothing was changed.\n{string.Join('\n', conflicts)}"
            );
        }
    }

    private ClassMerge Begin(ClassLayout stored) => new(stored, _own, _json, Today);

    private OwnClass RootOf(StoredKind kind) => _own.OfRoot(kind.ToString(), kind.Declared);

    private async Task<(LatticeRecord? Record, ClassLayout Layout)> ReadAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        (LatticeRecord? record, ReadOnlyMemory<byte>? bytes) = await Parts
            .ReadAsync(lattice, ClassLayout.KeyOf(Service), cancellation)
            .ConfigureAwait(false);
        return (record, ClassLayout.Decode(bytes));
    }

    /// <summary>
    /// Returns what the application has to declare. The classes that need nothing are added to <paramref name="fitting"/>.
    /// </summary>
    private List<string> AddAll(ClassMerge merge, Type[] added, List<Type> fitting)
    {
        StoredKind[] kinds = Array.FindAll(_kinds.Value, kind => !OrleansData.Includes(kind.Declared));
        IEnumerable<Type> stored = _kinds.Value is [] ? [] : merge.FindStoredTypes();
        List<OwnClass> classes = _own.Within(kinds.Select(kind => kind.Declared));
        List<string> conflicts = [.. kinds.SelectMany(kind => merge.TryAdd(RootOf(kind), isInUse: !_registered.IsEmpty))];
        foreach (OwnClass own in classes.Union(_own.Within([.. stored, .. _registered.Keys, .. added])))
        {
            string[] found = merge.TryAdd(own, _registered.ContainsKey(own.Shape!.Type));
            conflicts.AddRange(found);
            fitting.AddRange(found is [] ? [own.Shape.Type] : []);
        }

        return conflicts;
    }

    /// <summary>The layout says nothing about the stored values of a kind that it lacks.</summary>
    private async Task<string[]> CheckNewKindsAsync(
        ILatticeClient lattice,
        ClassLayout stored,
        KnownClasses known,
        CancellationToken cancellation
    )
    {
        HashSet<string> names = [.. stored.Classes.SelectMany(record => record.Names)];
        StoredKind[] added = Array.FindAll(_kinds.Value, kind => !OrleansData.Includes(kind.Declared) && !names.Contains(kind.ToString()));
        var sample = new StoredSample(lattice, Service, _json, known);
        var renamed = new RenamedKinds(lattice, Service, stored, _own, _kinds.Value);
        string[][] found = await Task.WhenAll(
                added.SelectMany(kind => new[] { sample.CheckAsync(kind, cancellation), renamed.CheckAsync(kind, cancellation) })
            )
            .ConfigureAwait(false);
        return [.. found.SelectMany(conflicts => conflicts).Distinct()];
    }

    private async Task<bool> TryStoreAsync(
        ILatticeClient lattice,
        LatticeRecord? before,
        ClassLayout layout,
        List<Type> classes,
        CancellationToken cancellation
    )
    {
        byte[] key = ClassLayout.KeyOf(Service);
        var write = new Command([StreamQueue.IsUnchanged(key, before)], Parts.Write(key, layout.Encode(), compresses: true).Writes);
        CommandResult result = await lattice.ExecuteAsync(write, cancellation).ConfigureAwait(false);
        if (result.Status != CommandStatus.Done)
        {
            return false;
        }

        classes.ForEach(type => _registered[type] = true);
        _mergedRevision = result.Revision;
        return true;
    }
}

using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Keeps this process's copy of the <see cref="ClassLayout"/> in one cluster. A class is in the stored layout before the process writes an
/// object of it. So a silo that meets an unknown member finds it by reading the layout again.
/// </summary>
internal sealed class ClassRegistry : IDisposable
{
    // Each conflict means that another silo has made its change.
    private const int MaxConflicts = 100;
    private const int MaxStrangers = 10_000;

    private readonly OwnClasses _own;
    private readonly ExactJson _json;
    private readonly string _service;
    private readonly ProviderClients _clients;
    private readonly TimeProvider _time;
    private readonly SiloClasses _silo;
    private readonly SemaphoreSlim _turn = new(1);

    // The classes that the stored layout has in this silo's version.
    private readonly ConcurrentDictionary<OwnClass, bool> _registered = new(ReferenceEqualityComparer.Instance);

    // The classes of events that were read, and fit the layout.
    private readonly ConcurrentDictionary<OwnClass, bool> _fitting = new(ReferenceEqualityComparer.Instance);

    // The stored members that the layout lacked after they were met.
    private readonly ConcurrentDictionary<string, bool> _strangers = new(StringComparer.Ordinal);
    private volatile KnownClasses _known;
    private volatile bool _isLoaded;
    private ulong? _mergedRevision;

    public ClassRegistry(LatticeProviderOptions options, IServiceProvider services)
    {
        (_own, _json) = (services.GetRequiredService<OwnClasses>(), services.GetRequiredService<ExactJson>());
        _service = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        (Options, _clients, _time) = (options, services.GetRequiredService<ProviderClients>(), ProviderClock.Of(services));
        _silo = new SiloClasses(IsFor, services);
        _known = new KnownClasses(ClassLayout.None, _own, _json, Today);
    }

    /// <summary>The options of one of the providers that use the cluster.</summary>
    public LatticeProviderOptions Options { get; }

    public IClassHistory History => _known;

    private DateOnly Today => DateOnly.FromDateTime(_time.GetUtcNow().UtcDateTime);

    private StateParts Parts => new(RecordKey.Prefix(_service, Folders.StateParts));

    public bool IsFor(LatticeProviderOptions options) => options == Options || options.SharesClusterWith(Options);

    /// <summary>Describes the silo's classes, which takes long only the first time.</summary>
    public void Prepare() => AddOwn(Begin(ClassLayout.None), fitting: []);

    /// <exception cref="OrleansConfigurationException">The silo must not use the stored data.</exception>
    public ValueTask RequireLoadedAsync(CancellationToken cancellation) =>
        _isLoaded ? ValueTask.CompletedTask : new(InTurnAsync(() => !_isLoaded, added: null, cancellation));

    /// <summary>Call it before objects of some classes are stored.</summary>
    /// <exception cref="InvalidOperationException">One does not fit its former versions.</exception>
    public ValueTask RequireRegisteredAsync(IReadOnlyCollection<TypeShape> classes, CancellationToken cancellation) =>
        _isLoaded && classes.All(IsRegistered)
            ? ValueTask.CompletedTask
            : new(
                RegisterAsync(
                    _own.Within(classes.Select(shape => shape.Type)),
                    [.. classes.Select(Describe).OfType<OwnClass>()],
                    cancellation
                )
            );

    /// <summary>Call it before events with some <see cref="EventClasses"/> are stored.</summary>
    /// <exception cref="UndeclaredChangeException">One does not fit its former versions.</exception>
    public ValueTask RequirePublishableAsync(IReadOnlyCollection<OwnClass> classes, CancellationToken cancellation) =>
        classes.All(_registered.ContainsKey) ? ValueTask.CompletedTask : new(RegisterAsync(classes, classes, cancellation));

    /// <summary>Call it before such events are delivered. It adds their classes too, because a publisher of 0.6.0 does not.</summary>
    /// <exception cref="UndeclaredChangeException">One does not fit its former versions.</exception>
    public async ValueTask RequireReadableAsync(IReadOnlyCollection<OwnClass> classes, CancellationToken cancellation)
    {
        if (classes.All(_fitting.ContainsKey))
        {
            return;
        }

        await InTurnAsync(() => true, added: null, cancellation).ConfigureAwait(false);
        RequireFitting(classes);
        try
        {
            await RequirePublishableAsync(classes, cancellation).ConfigureAwait(false);
        }
        catch (LatticeException)
        {
            // Deliveries go on while full disks or a quota refuse the write, because they free space. The next refresh repeats it.
        }

        classes.ToList().ForEach(own => _fitting[own] = true);
    }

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
        ILatticeClient lattice = await _clients.GetForReadingAsync(Options).ConfigureAwait(false);
        var stored = ClassLayout.Decode((await ReadAsync(lattice, cancellation).ConfigureAwait(false)).Bytes);
        ClassMerge merge = Begin(stored);
        List<OwnClass> fitting = [];
        List<string> conflicts = AddOwn(merge, fitting);
        var known = new KnownClasses(merge.Result, _own, _json, Today);
        conflicts.AddRange(_silo.CheckRemovedMembers(stored, known, fitting));
        string[] ofValues = await _silo.CheckNewKindsAsync(lattice, _service, stored, known, cancellation).ConfigureAwait(false);
        return (known, [.. conflicts.Union(ofValues)]);
    }

    public void Dispose() => _turn.Dispose();

    private OwnClass? Describe(TypeShape shape) => _own.Of(shape.Type);

    private bool IsRegistered(TypeShape shape) => Describe(shape) is not { } own || _registered.ContainsKey(own);

    /// <param name="added">The classes to add, as far as they fit.</param>
    /// <param name="needed">Those of them that have to fit.</param>
    /// <param name="cancellation">Ends the wait.</param>
    private async Task RegisterAsync(
        IReadOnlyCollection<OwnClass> added,
        IReadOnlyCollection<OwnClass> needed,
        CancellationToken cancellation
    )
    {
        await InTurnAsync(() => !_isLoaded || !needed.All(_registered.ContainsKey), added, cancellation).ConfigureAwait(false);
        RequireFitting(needed);
    }

    private void RequireFitting(IEnumerable<OwnClass> classes)
    {
        foreach (OwnClass own in classes.Where(own => !_registered.ContainsKey(own)))
        {
            _known.RequireFitting(own);
        }
    }

    /// <param name="isNeeded">Is asked when it is this caller's turn.</param>
    /// <param name="added">Further classes to store with the silo's own; null if the layout is only read.</param>
    /// <param name="cancellation">Ends the wait.</param>
    private async Task InTurnAsync(Func<bool> isNeeded, IReadOnlyCollection<OwnClass>? added, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            for (int conflicts = 0; isNeeded() && !await TryMergeAsync(added, cancellation).ConfigureAwait(false); conflicts++)
            {
                if (conflicts == MaxConflicts)
                {
                    throw new LatticeOverloadedException($"Other silos keep changing the layout of '{_service}'. Try again.");
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns false if another silo has changed the layout meanwhile.</summary>
    private async Task<bool> TryMergeAsync(IReadOnlyCollection<OwnClass>? added, CancellationToken cancellation)
    {
        ILatticeClient lattice = await _clients.GetAsync(Options).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        (LatticeRecord? record, ReadOnlyMemory<byte>? bytes) = await ReadAsync(lattice, cancellation).ConfigureAwait(false);
        if (
            (record?.Revision ?? 0) == _mergedRevision
            && _known.Today == Today
            && added is null or { Count: 0 }
            && _fitting.Keys.All(_registered.ContainsKey)
        )
        {
            return true;
        }

        var stored = ClassLayout.Decode(bytes);
        ClassMerge merge = Begin(stored);
        List<OwnClass> fitting = [];
        List<string> conflicts = AddOwn(merge, fitting, isStarting: !_isLoaded);
        fitting.AddRange([.. _fitting.Keys.Concat(added ?? []).Where(own => merge.TryAdd(own, _registered.ContainsKey(own)) is [])]);
        var known = new KnownClasses(merge.Result, _own, _json, Today);
        if (_registered.IsEmpty)
        {
            RequireNone([.. conflicts, .. _silo.CheckRemovedMembers(stored, known, fitting)]);
            RequireNone(await _silo.CheckNewKindsAsync(lattice, _service, stored, known, cancellation).ConfigureAwait(false));
        }

        // Reads need only the result. They go on while full disks or a quota refuse its write.
        (_known, _isLoaded) = (known, true);
        if (!merge.HasAdded)
        {
            fitting.ForEach(own => _registered[own] = true);
        }

        if ((merge.HasAdded || merge.HasRenewed) && added is not null)
        {
            return await TryStoreAsync(lattice, record, merge.Result, fitting, cancellation).ConfigureAwait(false);
        }

        _mergedRevision = merge.HasAdded || merge.HasRenewed ? null : record?.Revision ?? 0;
        return true;
    }

    private static void RequireNone(string[] conflicts)
    {
        if (conflicts is not [])
        {
            throw new OrleansConfigurationException(
                $"The stored classes have changed in a way that needs a decision. Nothing was changed.\n{string.Join('\n', conflicts)}"
            );
        }
    }

    private ClassMerge Begin(ClassLayout stored) => new(stored, _own, _json, Today);

    private Task<(LatticeRecord? Record, ReadOnlyMemory<byte>? Bytes)> ReadAsync(ILatticeClient lattice, CancellationToken cancellation) =>
        Parts.ReadAsync(lattice, ClassLayout.KeyOf(_service), cancellation);

    /// <summary>
    /// Returns what the application has to declare. The classes that need nothing are added to <paramref name="fitting"/>.
    /// </summary>
    private List<string> AddOwn(ClassMerge merge, List<OwnClass> fitting, bool isStarting = true)
    {
        List<OwnClass> classes = [.. _silo.FindClasses(merge, isStarting), .. _registered.Keys];
        List<string> conflicts = [.. _silo.FindRoots().SelectMany(root => merge.TryAdd(root, isInUse: !_registered.IsEmpty))];
        foreach (OwnClass own in classes.Distinct<OwnClass>(ReferenceEqualityComparer.Instance))
        {
            string[] found = merge.TryAdd(own, _registered.ContainsKey(own));
            conflicts.AddRange(found);
            fitting.AddRange(found is [] ? [own] : []);
        }

        return conflicts;
    }

    private async Task<bool> TryStoreAsync(
        ILatticeClient lattice,
        LatticeRecord? before,
        ClassLayout layout,
        List<OwnClass> classes,
        CancellationToken cancellation
    )
    {
        byte[] key = ClassLayout.KeyOf(_service);
        var write = new Command([StreamQueue.IsUnchanged(key, before)], Parts.Write(key, layout.Encode(), compresses: true).Writes);
        CommandResult result = await lattice.ExecuteAsync(write, cancellation).ConfigureAwait(false);
        if (result.Status != CommandStatus.Done)
        {
            return false;
        }

        classes.ForEach(own => _registered[own] = true);
        _mergedRevision = result.Revision;
        return true;
    }
}

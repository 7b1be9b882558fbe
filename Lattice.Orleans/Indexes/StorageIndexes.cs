using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Lattice.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Indexes;

/// <summary>The indexes of one storage in one silo, and the work that keeps them right.</summary>
internal sealed class StorageIndexes : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private readonly IndexMonitor[] _monitors;
    private readonly Dictionary<Type, StateIndex[]> _byState;
    private readonly Dictionary<StateIndex, UniqueClaims> _claims;
    private readonly Upkeep[] _work;
    private readonly bool _announcesBeforeJoining;

    /// <param name="storage">Name of the storage.</param>
    /// <param name="states">Its states.</param>
    /// <param name="definitions">The indexes in its options.</param>
    /// <param name="isMoving">Returns whether a former storage may have states that are not in Lattice.</param>
    /// <param name="services">Services of the silo.</param>
    public StorageIndexes(
        string storage,
        StateRecords states,
        IEnumerable<IndexDefinition> definitions,
        Func<CancellationToken, Task<bool>> isMoving,
        IServiceProvider services
    )
    {
        StateIndex[] indexes =
        [
            .. definitions.Select(definition => new StateIndex(definition, storage, states, services.GetRequiredService<StateKind[]>)),
        ];
        Time = ProviderClock.Of(services);
        ILogger logger = services.GetRequiredService<ILogger<IndexBuild>>();
        Uncovered = new UncoveredStates(indexes, services.GetRequiredService<SiloWarnings>());
        Uncovered.CheckDeclared(storage, services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes);
        IndexMarks marks = ActivatorUtilities.CreateInstance<IndexMarks>(services);
        IndexSilos silos = ActivatorUtilities.CreateInstance<IndexSilos>(services, states, marks, Time);
        Layout = new StorageLayout(storage, states, indexes, marks, new Announcer($"storage-{storage}", services), Time, logger);
        _monitors = [.. indexes.Select(index => new IndexMonitor(index, Layout, silos, isMoving))];
        _claims = _monitors.ToDictionary(monitor => monitor.Index, monitor => monitor.Claims);
        _announcesBeforeJoining = indexes.Length > 0 && services.GetService<NodeInProcess>() is null;
        _byState = indexes.GroupBy(index => index.Definition.State).ToDictionary(same => same.Key, same => same.ToArray());
        _work =
        [
            Layout,
            new IndexCleanup(Layout, states, silos, logger),
            .. _monitors.Select(monitor => new IndexBuild(monitor, Time, logger)),
        ];
    }

    public TimeProvider Time { get; }

    public StorageLayout Layout { get; }

    public UncoveredStates Uncovered { get; }

    public StateIndex[] Of(Type state) => _byState.GetValueOrDefault(state, []);

    /// <exception cref="ArgumentException">There is no such index.</exception>
    public IndexMonitor Find(Type state, string index) =>
        Array.Find(_monitors, monitor => monitor.Index.Definition.State == state && monitor.Index.Definition.Name == index)
        ?? throw new ArgumentException(
            $"The storage has no index '{index}' of {state.Name}. Add it to the options of the storage.",
            nameof(index)
        );

    /// <summary>Returns null unless this silo has the index, and grain classes with its states.</summary>
    public IndexMonitor? FindOfOwnGrains(string stateClass, string index) =>
        Array.Find(_monitors, monitor =>
            monitor.Index is { LocalKinds: [_, ..], Definition: var own } && (own.State.Name, own.Name) == (stateClass, index)
        );

    /// <summary>Waits until the unique indexes can tell whether the values that a write takes are free.</summary>
    /// <exception cref="IndexIncompleteException">One cannot.</exception>
    public async ValueTask RequireDecidedAsync(EntryChange[] changes, CancellationToken cancellation)
    {
        foreach (EntryChange change in changes)
        {
            if (change.TakesUniqueValue)
            {
                await _claims[change.Index].RequireDecidedAsync(change.Entry, cancellation).ConfigureAwait(false);
            }
        }
    }

    public void Participate(ISiloLifecycle observer)
    {
        if (_announcesBeforeJoining)
        {
            observer.Subscribe(nameof(StorageIndexes), ServiceLifecycleStage.RuntimeInitialize, Layout.RefreshAsync);
        }

        Array.ForEach(_work, work => work.Participate(observer));
    }

    public void Dispose() => Array.ForEach(_work, work => work.Dispose());
}

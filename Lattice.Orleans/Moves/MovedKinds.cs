using System.Collections.Concurrent;
using System.Reflection;
using Lattice.Orleans.Journals;
using Lattice.Orleans.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.EventSourcing;
using Orleans.EventSourcing.LogStorage;
using Orleans.EventSourcing.StateStorage;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;
using StateStorageProvider = Orleans.EventSourcing.StateStorage.LogConsistencyProvider;

namespace Lattice.Orleans.Moves;

/// <summary>All that grain classes keep in grain storages: their own states, and those that Orleans stores for them.</summary>
internal sealed class MovedKinds(IServiceProvider services)
{
    private const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;

    // Orleans' grain with the explicit subscriptions of a stream, and its state. Both classes are internal.
    private const string SubscriptionsGrain = "Orleans.Streams.PubSubRendezvousGrain";
    private const string SubscriptionsState = "Orleans.Streams.PubSubGrainState";

    private const string VersionStoreGrain = "Orleans.Runtime.Versions.VersionStoreGrain";

    private readonly GrainClassMap _classes = services.GetRequiredService<GrainClassMap>();
    private readonly ConcurrentDictionary<GrainType, StateKind[]> _byType = new();

    /// <summary>The kinds of all classes except generic ones, by the names of their states.</summary>
    public ILookup<string, StateKind> ByName() =>
        services
            .GetRequiredService<IOptions<GrainTypeOptions>>()
            .Value.Classes.Where(grain => !grain.ContainsGenericParameters)
            .Select(services.GetRequiredService<GrainTypeResolver>().GetGrainType)
            .SelectMany(Of)
            .ToLookup(kind => kind.Name);

    /// <summary>Orleans' store of version strategies has the state name of every <c>Grain&lt;T&gt;</c>, but only one key.</summary>
    public bool CanHave(StateKind kind, AdoNetKey key) =>
        kind.Class.FullName != VersionStoreGrain
        || key == AdoNetKey.Of(GrainId.Create(kind.Grain, services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId));

    public StateKind[] Of(GrainType type) => _byType.GetOrAdd(type, Find);

    /// <summary>Returns the kind of a state with the storage that its grain uses; null if no class of the silo has it.</summary>
    public StateKind? Of(StateId id)
    {
        StateKind? kind = Array.Find(Of(id.Grain.Type), kind => kind.Name == id.Name);
        if (kind?.Class.FullName != SubscriptionsGrain)
        {
            return kind;
        }

        // The key begins with the stream provider. Orleans prefers a storage with that name.
        string provider = id.Grain.Key.ToString().Split('/')[0];
        return services.GetKeyedService<IGrainStorage>(provider) is null ? kind : kind with { Storage = provider };
    }

    /// <summary>Returns the provider that continues the logs of this kind; null for other states.</summary>
    public JournalProvider? JournalProviderOf(StateKind kind) =>
        kind.State.IsGenericType && kind.State.GetGenericTypeDefinition() == typeof(LogStateWithMetaData<>)
            ? LogProviderOf(kind.Class) as JournalProvider
            : null;

    private ILogViewAdaptorFactory? LogProviderOf(Type grain) =>
        services.GetKeyedService<ILogViewAdaptorFactory>(NameOf(grain.GetCustomAttribute<LogConsistencyProviderAttribute>()?.ProviderName));

    private static string NameOf(string? storage) => string.IsNullOrWhiteSpace(storage) ? Default : storage;

    private StateKind[] Find(GrainType type) =>
        _classes.TryGetGrainClass(type, out Type? grain)
            ? [.. StatesOf(grain).Select(state => new StateKind(NameOf(state.Storage), state.Name, state.Type, type, grain)).Distinct()]
            : [];

    private IEnumerable<(string? Storage, string Name, Type Type)> StatesOf(Type grain) =>
        grain.FullName == SubscriptionsGrain
            ?
            [
                (
                    ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME,
                    grain.Name,
                    grain.Assembly.GetType(SubscriptionsState, throwOnError: true)!
                ),
            ]
            : [.. StateKind.StatesOf(grain), .. LogOf(grain), .. TransactionalStatesOf(grain)];

    /// <summary>Lattice's own provider continues a log of LogStorage. Without a provider, Orleans uses StateStorage.</summary>
    private IEnumerable<(string?, string, Type)> LogOf(Type grain)
    {
        for (Type? above = grain.BaseType; above is not null; above = above.BaseType)
        {
            if (above.IsGenericType && above.GetGenericTypeDefinition() == typeof(JournaledGrain<,>))
            {
                Type stored = LogProviderOf(grain) is null or StateStorageProvider
                    ? typeof(GrainStateWithMetaData<>).MakeGenericType(above.GenericTypeArguments[0])
                    : typeof(LogStateWithMetaData<>).MakeGenericType(above.GenericTypeArguments[1]);
                yield return (grain.GetCustomAttribute<StorageProviderAttribute>()?.ProviderName, grain.FullName!, stored);
            }
        }
    }

    /// <summary>Orleans keeps them in a grain storage, unless a transactional storage has the same name.</summary>
    private IEnumerable<(string?, string, Type)> TransactionalStatesOf(Type grain)
    {
        foreach (ParameterInfo parameter in grain.GetConstructors().SelectMany(constructor => constructor.GetParameters()))
        {
            if (
                parameter.GetCustomAttribute<TransactionalStateAttribute>() is { } declared
                && services.GetKeyedService<ITransactionalStateStorageFactory>(NameOf(declared.StorageName)) is null
            )
            {
                Type stored = typeof(TransactionalStateRecord<>).MakeGenericType(parameter.ParameterType.GenericTypeArguments);
                yield return (declared.StorageName, declared.StateName, stored);
            }
        }
    }
}

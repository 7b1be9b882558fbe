using System.Collections.Concurrent;
using System.Reflection;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Serializers;
using Lattice.Orleans.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Storage;

namespace Lattice.Orleans.Journals;

internal sealed class JournalProvider(
    LatticeLogConsistencyOptions options,
    ProviderClients clients,
    IOptions<ClusterOptions> cluster,
    IServiceProvider silo
) : ILogViewAdaptorFactory
{
    private readonly ConcurrentDictionary<Type, string> _codes = new();
    private readonly StateSerializer _serializer = new(silo, options, options.GrainStorageSerializer, options.AllowLossyWrites);

    public bool UsesStorageProvider => false;

    public ILogViewAdaptor<TView, TEvent> MakeLogViewAdaptor<TView, TEvent>(
        ILogViewAdaptorHost<TView, TEvent> hostGrain,
        TView initialState,
        string grainTypeName,
        IGrainStorage? grainStorage,
        ILogConsistencyProtocolServices services
    )
        where TView : class, new()
        where TEvent : class
    {
        string code = _codes.GetOrAdd(hostGrain.GetType(), CodeOf<TView, TEvent>);
        var journal = new GrainJournal(cluster.Value.ServiceId, services.GrainId, options, clients);
        var reader = new JournalReader<TEvent>(journal, _serializer, services.GrainId);
        var snapshots = new JournalSnapshots<TView>(journal, _serializer, code, services);
        FormerLog<TEvent> former = LogOf<TEvent>(hostGrain.GetType(), services.GrainId);
        return new JournalAdaptor<TView, TEvent>(
            hostGrain,
            initialState,
            services,
            journal,
            reader,
            snapshots,
            former,
            _serializer,
            options
        );
    }

    /// <summary>Whether the journal of a grain has begun with all events of its log of LogStorage, or will do so.</summary>
    public async Task<bool> IncludesLogAsync<TEvent>(Type grainClass, GrainId grain)
        where TEvent : class
    {
        if (!options.ContinueLogStorage)
        {
            return false;
        }

        var journal = new GrainJournal(cluster.Value.ServiceId, grain, options, clients);
        JournalHead head = await journal.ReadHeadAsync().ConfigureAwait(false);
        List<TEvent> log = await LogOf<TEvent>(grainClass, grain).ReadAsync().ConfigureAwait(false);
        return head.Revision is null || log.Count == await journal.CountInitialEventsAsync().ConfigureAwait(false);
    }

    private FormerLog<TEvent> LogOf<TEvent>(Type grainClass, GrainId grain)
        where TEvent : class
    {
        string name = grainClass.GetCustomAttribute<StorageProviderAttribute>()?.ProviderName
            ?? ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
        return new(silo.GetKeyedService<IGrainStorage>(name), grainClass.FullName!, grain, silo.GetRequiredService<SiloWarnings>());
    }

    /// <summary>The program counts too, because it may inject services or add events that the grain's assembly does not know.</summary>
    private string CodeOf<TView, TEvent>(Type grain)
    {
        Assembly[] roots = [grain.Assembly, typeof(TView).Assembly, typeof(TEvent).Assembly, Assembly.GetEntryAssembly() ?? grain.Assembly];
        return StateFingerprint.Of(options.SnapshotVersion ?? TransitionCode.Of(roots));
    }
}

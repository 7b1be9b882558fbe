using Lattice.Orleans.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.EventSourcing;
using Orleans.Storage;

namespace Lattice.Orleans.Journals;

internal sealed class JournalProvider(LatticeLogConsistencyOptions options, ProviderClients clients, IOptions<ClusterOptions> cluster)
    : ILogViewAdaptorFactory
{
    public bool UsesStorageProvider => false;

    public ILogViewAdaptor<TView, TEvent> MakeLogViewAdaptor<TView, TEvent>(
        ILogViewAdaptorHost<TView, TEvent> hostGrain,
        TView initialState,
        string grainTypeName,
        IGrainStorage? grainStorage,
        ILogConsistencyProtocolServices services
    )
        where TView : class, new()
        where TEvent : class =>
        new JournalAdaptor<TView, TEvent>(
            hostGrain,
            initialState,
            services,
            new GrainJournal(cluster.Value.ServiceId, services.GrainId, options, clients),
            options
        );
}

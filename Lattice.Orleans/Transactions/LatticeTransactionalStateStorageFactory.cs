using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Serializers;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Transactions;

/// <summary>Creates the storage of a grain's transactional state, <c>SERVICE/transactions/{STATE/GRAIN}/…</c>.</summary>
internal sealed class LatticeTransactionalStateStorageFactory(
    string name,
    LatticeTransactionalStateStorageOptions options,
    ProviderClients clients,
    IOptions<ClusterOptions> cluster,
    IServiceProvider silo
) : ITransactionalStateStorageFactory
{
    private readonly byte[] _prefix = RecordKey.Prefix(cluster.Value.ServiceId, Folders.Transactions);
    private readonly StateSerializer _serializer = new(silo, options, options.GrainStorageSerializer, options.AllowLossyWrites);

    /// <inheritdoc/>
    public ITransactionalStateStorage<TState> Create<TState>(string stateName, IGrainContext context)
        where TState : class, new()
    {
        var storage = new LatticeTransactionalStateStorage<TState>(
            GrainKeys.PrefixOfSlot(_prefix, context.GrainId, stateName),
            context.GrainId,
            options,
            _serializer,
            clients,
            new FormerTransactionalState<TState>(silo, name, stateName, context)
        );
        return new ReportingStorage<TState>(storage, stateName, context);
    }
}

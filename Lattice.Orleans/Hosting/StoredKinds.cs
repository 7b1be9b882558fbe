using System.Reflection;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Moves;
using Lattice.Orleans.Serializers;
using Lattice.Orleans.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.EventSourcing;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Hosting;

/// <summary>Finds what the silo's grain classes keep in Lattice's providers.</summary>
internal sealed class StoredKinds(IServiceProvider services)
{
    private const string NameOfJournals = "events";

    private readonly MovedKinds _inGrainStorages = new(services);

    /// <summary>Leaves out generic grain classes.</summary>
    public StoredKind[] FindAll() =>
        [
            .. services
                .GetRequiredService<IOptions<GrainTypeOptions>>()
                .Value.Classes.Where(grain => !grain.ContainsGenericParameters)
                .Select(services.GetRequiredService<GrainTypeResolver>().GetGrainType)
                .SelectMany(Of)
                .DistinctBy(kind => (kind.ToString(), kind.Options))
                .OrderBy(kind => kind.ToString(), StringComparer.Ordinal),
        ];

    public IEnumerable<StoredKind> Of(GrainType type)
    {
        if (!services.GetRequiredService<GrainClassMap>().TryGetGrainClass(type, out Type? grain))
        {
            return [];
        }

        IEnumerable<StoredKind?> states = _inGrainStorages
            .Of(type)
            .Select(kind => In<LatticeGrainStorageOptions>(kind.Storage, Folders.States, kind.Name, type, kind.State));
        return states.Concat(TransactionalStatesOf(grain, type)).Append(JournalOf(grain, type)).OfType<StoredKind>();
    }

    private IEnumerable<StoredKind?> TransactionalStatesOf(Type grain, GrainType type) =>
        from parameter in grain.GetConstructors().SelectMany(constructor => constructor.GetParameters())
        let declared = parameter.GetCustomAttribute<TransactionalStateAttribute>()
        where declared is not null
        let stored = typeof(PendingTransactionState<>).MakeGenericType(parameter.ParameterType.GenericTypeArguments)
        select In<LatticeTransactionalStateStorageOptions>(declared.StorageName, Folders.Transactions, declared.StateName, type, stored);

    private StoredKind? JournalOf(Type grain, GrainType type)
    {
        for (Type? above = grain.BaseType; above is not null; above = above.BaseType)
        {
            if (above.IsGenericType && above.GetGenericTypeDefinition() == typeof(JournaledGrain<,>))
            {
                string? provider = grain.GetCustomAttribute<LogConsistencyProviderAttribute>()?.ProviderName;
                Type stored = typeof(List<>).MakeGenericType(above.GenericTypeArguments[1]);
                return In<LatticeLogConsistencyOptions>(provider, Folders.Journals, NameOfJournals, type, stored);
            }
        }

        return null;
    }

    /// <summary>Returns null if the provider is not one of Lattice.</summary>
    private StoredKind? In<TOptions>(string? provider, string folder, string state, GrainType grain, Type stored)
        where TOptions : LatticeProviderOptions, IStorageProviderSerializerOptions =>
        services
            .GetServices<DataProvider>()
            .FirstOrDefault(next => next.Options is TOptions && next.Name == StateKind.StorageNamed(provider))
            is { Options: TOptions options }
            ? new StoredKind(folder, state, grain, stored, options)
            {
                IsExact = services.GetRequiredService<DefaultSerializer>().Replaces(options.GrainStorageSerializer),
            }
            : null;
}

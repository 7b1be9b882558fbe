using Lattice.Orleans;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Directories;
using Lattice.Orleans.Hosting;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Journals;
using Lattice.Orleans.Json;
using Lattice.Orleans.Membership;
using Lattice.Orleans.Reminders;
using Lattice.Orleans.Serializers;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;
using Lattice.Orleans.Transactions;
using Lattice.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.EventSourcing;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Configuration;
using Orleans.Storage;
using Orleans.Transactions.Abstractions;

namespace Orleans.Hosting;

/// <summary>
/// Stores the state of an Orleans application in a Lattice cluster. All providers use the application's <c>LatticeClient</c>
/// unless their options name another one.
/// </summary>
public static class LatticeSiloBuilderExtensions
{
    /// <summary>Adds the default grain storage.</summary>
    /// <inheritdoc cref="AddLatticeGrainStorage"/>
    public static ISiloBuilder AddLatticeGrainStorageAsDefault(
        this ISiloBuilder silo,
        Action<LatticeGrainStorageOptions>? configure = null
    ) => silo.AddLatticeGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a named grain storage, for <c>[PersistentState("cart", "carts")]</c>.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">Name of the provider. It is not part of the records' keys.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeGrainStorage(
        this ISiloBuilder silo,
        string name,
        Action<LatticeGrainStorageOptions>? configure = null
    )
    {
        silo.Services.AddProviderOptions(name, $"The grain storage '{name}'", configure);
        silo.Services.AddTransient<IConfigurationValidator>(services => new FormerStorageValidator(
            services,
            services.GetProviderOptions<LatticeGrainStorageOptions>(name),
            name
        ));
        silo.Services.AddSerializer<LatticeGrainStorageOptions>();
        silo.Services.AddDataProvider<LatticeGrainStorageOptions>(name);
        silo.Services.AddGrainStorage(name, static (services, key) => services.GetRequiredKeyedService<LatticeGrainStorage>(key));
        silo.Services.AddGrainStates(name);
        KeepingServices.AddTo(silo);
        return silo;
    }

    /// <summary>Adds the default storage of transactional states. Transactions need <c>UseTransactions</c> too.</summary>
    /// <inheritdoc cref="AddLatticeTransactionalStateStorage"/>
    public static ISiloBuilder AddLatticeTransactionalStateStorageAsDefault(
        this ISiloBuilder silo,
        Action<LatticeTransactionalStateStorageOptions>? configure = null
    ) => silo.AddLatticeTransactionalStateStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a named storage of transactional states, for <c>[TransactionalState("balance", "accounts")]</c>.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">Name of the provider. It is not part of the records' keys.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeTransactionalStateStorage(
        this ISiloBuilder silo,
        string name,
        Action<LatticeTransactionalStateStorageOptions>? configure = null
    )
    {
        silo.Services.AddProviderOptions(name, $"The transactional state storage '{name}'", configure);
        silo.Services.AddSerializer<LatticeTransactionalStateStorageOptions>();
        silo.Services.AddDataProvider<LatticeTransactionalStateStorageOptions>(name);
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, FailedPrepares>());
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, ErasedParticipants>());
        silo.Services.AddKeyedSingleton<ITransactionalStateStorageFactory>(name, static (services, key) =>
            ActivatorUtilities.CreateInstance<LatticeTransactionalStateStorageFactory>(
                services,
                (string)key!,
                services.GetProviderOptions<LatticeTransactionalStateStorageOptions>((string)key!)
            )
        );

        // Null if only named ones exist: Orleans then uses the default grain storage.
        silo.Services.TryAddSingleton(static services =>
            services.GetKeyedService<ITransactionalStateStorageFactory>(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME)!
        );
        return silo;
    }

    /// <summary>Adds reminders.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder UseLatticeReminderService(this ISiloBuilder silo, Action<LatticeReminderOptions>? configure = null)
    {
        silo.AddReminders();
        silo.Services.AddProviderOptions(Options.DefaultName, "The reminder table", configure);
        silo.Services.AddDataProvider<LatticeReminderOptions>(Options.DefaultName);
        silo.Services.AddSingleton<IReminderTable, LatticeReminderTable>();
        silo.Services.TryAddSingleton<ReminderPause>();
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, ReminderPause.Filter>());
        silo.Services.TryAddSingleton<FormerReminders>();
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, FormerReminders>());
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, ReminderGrantCheck>());
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, ReminderRefresh>());
        return silo;
    }

    /// <summary>Uses a grain directory in Lattice for all grains that name no other.</summary>
    /// <inheritdoc cref="AddLatticeGrainDirectory"/>
    public static ISiloBuilder UseLatticeGrainDirectoryAsDefault(
        this ISiloBuilder silo,
        Action<LatticeGrainDirectoryOptions>? configure = null
    ) => silo.AddLatticeGrainDirectory(GrainDirectoryAttribute.DEFAULT_GRAIN_DIRECTORY, configure);

    /// <summary>Adds a named grain directory, for grains with <c>[GrainDirectory("durable")]</c>.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">Name of the directory.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeGrainDirectory(
        this ISiloBuilder silo,
        string name,
        Action<LatticeGrainDirectoryOptions>? configure = null
    )
    {
        silo.Services.AddProviderOptions(name, $"The grain directory '{name}'", configure);
        return silo.AddGrainDirectory(name, static (services, key) =>
            ActivatorUtilities.CreateInstance<LatticeGrainDirectory>(
                services,
                services.GetProviderOptions<LatticeGrainDirectoryOptions>(key)
            )
        );
    }

    /// <summary>Uses Lattice for the cluster membership of the application's silos.</summary>
    /// <param name="silo">The silo. Its cluster id and service id name the cluster, see <c>ClusterOptions</c>.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder UseLatticeClustering(this ISiloBuilder silo, Action<LatticeClusteringOptions>? configure = null)
    {
        silo.Services.AddMembershipTable(configure);
        return silo;
    }

    /// <summary>Adds the default log-consistency provider, for <c>JournaledGrain</c>.</summary>
    /// <inheritdoc cref="AddLatticeLogConsistencyProvider"/>
    public static ISiloBuilder AddLatticeLogConsistencyProviderAsDefault(
        this ISiloBuilder silo,
        Action<LatticeLogConsistencyOptions>? configure = null
    ) => silo.AddLatticeLogConsistencyProvider(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a provider that appends the events of a <c>JournaledGrain</c>, and keeps a snapshot of its state.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">Name for <c>[LogConsistencyProvider(ProviderName = "orders")]</c>. It is not part of the records' keys.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeLogConsistencyProvider(
        this ISiloBuilder silo,
        string name,
        Action<LatticeLogConsistencyOptions>? configure = null
    )
    {
        silo.Services.AddProviderOptions(name, $"The log-consistency provider '{name}'", configure);
        silo.Services.AddSerializer<LatticeLogConsistencyOptions>();
        silo.Services.AddDataProvider<LatticeLogConsistencyOptions>(name);

        // Only Orleans' own providers add the services that all need. This one is then replaced.
        silo.AddLogStorageBasedLogConsistencyProvider(name);
        silo.Services.AddKeyedSingleton<ILogViewAdaptorFactory>(name, static (services, key) =>
            ActivatorUtilities.CreateInstance<JournalProvider>(
                services,
                services.GetProviderOptions<LatticeLogConsistencyOptions>((string)key!)
            )
        );
        return silo;
    }

    /// <summary>Returns false if the provider was added before, for example by the configuration and again by code.</summary>
    internal static bool AddDataProvider<TOptions>(this IServiceCollection services, string name)
        where TOptions : LatticeProviderOptions
    {
        (Type, string) key = (typeof(TOptions), name);
        if (services.Any(service => service.ServiceType == typeof(DataProvider) && key.Equals(service.ServiceKey)))
        {
            return false;
        }

        services.AddKeyedSingleton(key, (provided, _) => new DataProvider(name, provided.GetProviderOptions<TOptions>(name)));
        services.AddSingleton(provided => provided.GetRequiredKeyedService<DataProvider>(key));
        services.TryAddSingleton<ServiceOwner>();
        services.TryAddSingleton(provided => new LatticeErasure(provided));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, OperatorRequests>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, SiloAdmission>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, LostWritesWatch>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, StateUpkeep>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, SharedStateCheck>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigurationValidator, SharedStateCheck>());
        return true;
    }

    internal static void AddClassRegistries(this IServiceCollection services)
    {
        services.TryAddSingleton(provided => new DefaultSerializer(provided, services));
        services.TryAddSingleton(provided => provided.GetRequiredService<DefaultSerializer>().Exact);
        services.TryAddSingleton(provided => new OwnClasses(
            provided.GetRequiredService<ExactJson>().Shapes,
            provided.GetRequiredService<IOptions<TypeManifestOptions>>().Value,
            isClient: provided.GetService<ILocalSiloDetails>() is null
        ));
        services.TryAddSingleton<ClassRegistries>();
    }

    private static void AddSerializer<TOptions>(this IServiceCollection services)
        where TOptions : class, IStorageProviderSerializerOptions
    {
        services.AddTransient<IPostConfigureOptions<TOptions>, DefaultStorageProviderSerializerOptionsConfigurator<TOptions>>();
        services.AddClassRegistries();
        services.TryAddSingleton(provided => new StoredKinds(provided).FindAll());
        services.AddKeepingCopier();
    }

    /// <summary>Replaces Orleans' copier, which is added before or after this call, but not one of the application.</summary>
    private static void AddKeepingCopier(this IServiceCollection services)
    {
        Type? copier = services
            .LastOrDefault(service => !service.IsKeyedService && service.ServiceType == typeof(ITransactionDataCopier<>))
            ?.ImplementationType;
        if (copier is null || copier.Assembly == typeof(ITransactionDataCopier<>).Assembly)
        {
            services.AddSingleton(typeof(ITransactionDataCopier<>), typeof(KeepingCopier<>));
        }
    }

    private static void AddGrainStates(this IServiceCollection services, string name)
    {
        // A storage may be added twice, by the configuration and by code.
        if (services.Any(service => service.ServiceType == typeof(StorageIndexes) && name.Equals(service.ServiceKey)))
        {
            return;
        }

        services.AddKeyedSingleton(name, (provided, _) => new LatticeGrainStorage(name, provided));
        services.TryAddSingleton(StateKind.FindAll);
        services.TryAddSingleton(provided => new LatticeMove(provided));
        services.TryAddScoped(typeof(StateOutbox<>));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureGrainContextProvider, MigrationGuard>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, OutboxCallFilter>());
        services.AddKeyedSingleton(name, (provided, _) => StorageOf(provided).Indexes);
        services.AddSingleton<IGrainPropertiesProvider>(provided => new AnnouncedKinds(name, provided.GetService<NodeInProcess>()));
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provided => provided.GetRequiredKeyedService<StorageIndexes>(name));
        services.AddKeyedSingleton(name, (provided, _) =>
            new LatticeGrainStates(StorageOf(provided), provided.GetRequiredService<LatticeMove>())
        );
        if (name == ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME)
        {
            services.AddSingleton(provided => provided.GetRequiredKeyedService<LatticeGrainStates>(name));
        }

        LatticeGrainStorage StorageOf(IServiceProvider provided) => provided.GetRequiredKeyedService<LatticeGrainStorage>(name);
    }

    internal static void AddMembershipTable(this IServiceCollection services, Action<LatticeClusteringOptions>? configure)
    {
        services.AddProviderOptions(Options.DefaultName, "The membership table", configure);
        services.AddSingleton<LatticeMembershipTable>();
        services.AddSingleton<IMembershipTable>(static provided => provided.GetRequiredService<LatticeMembershipTable>());
    }
}

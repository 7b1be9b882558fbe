using Lattice.Orleans;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Journaling;
using Orleans.Journaling;
using Orleans.Providers;

namespace Orleans.Hosting;

/// <summary>Stores Durable Jobs and the journals of <c>Orleans.Journaling</c> in a Lattice cluster.</summary>
public static class LatticeJournalingExtensions
{
    /// <summary>Adds Durable Jobs, with the default journal storage in Lattice.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="configure">Sets the options of the storage. Those of the jobs are Orleans' <see cref="DurableJobsOptions"/>.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder UseLatticeDurableJobs(this ISiloBuilder silo, Action<LatticeJournalStorageOptions>? configure = null) =>
        silo.AddLatticeJournalStorageAsDefault(configure).UseJournaledDurableJobs().Configure<DurableJobsOptions>(CheckShardsOften);

    /// <summary>Adds the default storage of <c>Orleans.Journaling</c>.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeJournalStorageAsDefault(
        this ISiloBuilder silo,
        Action<LatticeJournalStorageOptions>? configure = null
    ) => silo.AddLatticeJournalStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Adds a named storage of <c>Orleans.Journaling</c>.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">Name of the provider. It is part of the records' keys.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeJournalStorage(
        this ISiloBuilder silo,
        string name,
        Action<LatticeJournalStorageOptions>? configure = null
    )
    {
        silo.Services.AddProviderOptions(name, $"The journal storage '{name}'", configure);
        silo.Services.AddDataProvider<LatticeJournalStorageOptions>(name);
        return silo.AddJournalStorage(name, services => new JournalStorageProvider(name, services));
    }

    /// <summary>
    /// Orleans looks for the jobs of other silos when one stops, but not when it is dead a moment later. They would be five minutes late.
    /// </summary>
    private static void CheckShardsOften(DurableJobsOptions options)
    {
        if (options.ShardCheckInterval == new DurableJobsOptions().ShardCheckInterval)
        {
            options.ShardCheckInterval = TimeSpan.FromSeconds(10);
        }
    }
}

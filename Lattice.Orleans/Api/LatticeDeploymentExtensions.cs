using Lattice.Orleans;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Hosting;
using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Lets a new version of an application continue with the data of the former ones.</summary>
public static class LatticeDeploymentExtensions
{
    /// <summary>
    /// Declares what the changes of a stored class or enum mean. A silo that needs such a line prints it, and does not start.
    /// </summary>
    /// <typeparam name="T">The class or enum. Derived classes inherit all declarations except <c>ConvertFrom</c>.</typeparam>
    /// <param name="silo">The silo.</param>
    /// <param name="configure">Makes the declarations.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder ConfigureLatticeClass<T>(this ISiloBuilder silo, Action<StoredClass<T>> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        var changes = new ClassChanges();
        configure(new StoredClass<T>(changes));
        silo.Services.Configure<DeclaredChanges>(declared => declared.All.Add((typeof(T), changes)));
        return silo;
    }

    /// <summary>
    /// Says that this silo belongs to the application which has stored data with Orleans' default <c>ServiceId</c> under another name or
    /// <c>ClusterId</c>. A silo that needs this line prints it, and does not start.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="application">The name of that application's program.</param>
    /// <param name="clusterId">Its <c>ClusterId</c>.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder UseLatticeDataOf(this ISiloBuilder silo, string application, string clusterId)
    {
        ArgumentNullException.ThrowIfNull(application);
        ArgumentNullException.ThrowIfNull(clusterId);
        silo.Services.AddSingleton(new ApplicationName(application, clusterId));
        return silo;
    }

    /// <summary>
    /// Reads all stored states, transactional states and events of journals with the classes of this build. It changes nothing, so a token
    /// that may only read is enough.
    /// </summary>
    /// <param name="services">Services of a silo with Lattice's providers. The silo need not be started.</param>
    /// <param name="cancellation">Ends the check.</param>
    /// <returns>The records that the classes cannot read exactly.</returns>
    /// <exception cref="InvalidOperationException">The services have no such provider.</exception>
    public static Task<StateReport> CheckLatticeStatesAsync(this IServiceProvider services, CancellationToken cancellation = default) =>
        services.GetService<ClassRegistries>()?.OfSilo() is null or []
            ? throw new InvalidOperationException("These are not the services of a silo that stores states or events in Lattice.")
            : new StateCheck(services, cancellation).RunAsync();
}

using Lattice.Orleans;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Streams;

namespace Orleans.Hosting;

/// <summary>Adds persistent streams whose events are stored in a Lattice cluster.</summary>
public static class LatticeStreamExtensions
{
    /// <summary>
    /// Adds a stream provider to a silo. Explicit subscriptions need a grain storage named <c>PubSubStore</c>, for example from
    /// <c>AddLatticeGrainStorage("PubSubStore")</c>.
    /// </summary>
    /// <param name="silo">The silo.</param>
    /// <param name="name">Name of the provider.</param>
    /// <param name="configure">Sets the options.</param>
    /// <param name="configureStreams">Configures how Orleans distributes the queues, polls them and delivers events.</param>
    /// <returns>The same silo.</returns>
    public static ISiloBuilder AddLatticeStreams(
        this ISiloBuilder silo,
        string name,
        Action<LatticeStreamOptions>? configure = null,
        Action<ISiloPersistentStreamConfigurator>? configureStreams = null
    )
    {
        silo.Services.AddProviderOptions(name, $"The stream provider '{name}'", configure);
        silo.Services.AddEventChecks();
        var streams = new SiloPersistentStreamConfigurator(name, change => change(silo.Services), LatticeStreamAdapter.Create);
        configureStreams?.Invoke(streams);
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => new OutboxRelayStop(name, services));
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IOutgoingGrainCallFilter, DeliveryFilter>());
        silo.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, SubscriptionFilter>());
        if (silo.Services.AddDataProvider<LatticeStreamOptions>(name))
        {
            silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services =>
                ActivatorUtilities.CreateInstance<StreamUpkeep>(services, name)
            );
        }

        return silo;
    }

    /// <summary>Adds a stream provider to a client, which can publish and subscribe.</summary>
    /// <param name="client">The client.</param>
    /// <param name="name">Name of the provider, as in the silos.</param>
    /// <param name="configure">Sets the options. The client follows the <see cref="LatticeStreamOptions.QueueCount"/> of the silos.</param>
    /// <returns>The same client.</returns>
    public static IClientBuilder AddLatticeStreams(this IClientBuilder client, string name, Action<LatticeStreamOptions>? configure = null)
    {
        client.Services.AddProviderOptions(name, $"The stream provider '{name}'", configure);
        client.Services.AddEventChecks();
        _ = new ClusterClientPersistentStreamConfigurator(name, client, LatticeStreamAdapter.Create);
        return client;
    }

    /// <summary>
    /// Delivers the events again that have exceeded <see cref="LatticeStreamOptions.MaxDeliveryAttempts"/>, to all subscribers of their
    /// streams.
    /// </summary>
    /// <param name="services">Services of a silo or client that has the provider.</param>
    /// <param name="name">Name of the provider.</param>
    /// <param name="cancellation">Cancels the call. No event is lost.</param>
    /// <returns>The number of events.</returns>
    public static Task<int> RedeliverLatticeDeadLettersAsync(
        this IServiceProvider services,
        string name,
        CancellationToken cancellation = default
    ) =>
        services.GetKeyedService<IQueueAdapterFactory>(name) is LatticeStreamAdapter adapter
            ? adapter.RedeliverAsync(cancellation)
            : throw new ArgumentException($"AddLatticeStreams has added no provider '{name}'.", nameof(name));

    private static void AddEventChecks(this IServiceCollection services)
    {
        services.AddClassRegistries();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, SubscriberCheck>());
    }
}

using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;
using Orleans.Streams.Core;

namespace Lattice.Orleans.Storage;

/// <summary>Makes Orleans forget what it has in memory of grains whose records were changed from outside.</summary>
internal sealed class GrainRelease(IServiceProvider services)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    public async Task RunAsync(ReleaseRequest request)
    {
        await Task.WhenAll(request.Subscriptions.Select(id => UnsubscribeAsync(GrainId.Parse(id), request.Subscribers)))
            .ConfigureAwait(false);
        await Task.WhenAll(request.Deactivated.Select(id => DeactivateAsync(GrainId.Parse(id)))).ConfigureAwait(false);
    }

    /// <summary>A grain that is not active is not activated. A busy one gets the request before all later calls.</summary>
    public async Task DeactivateAsync(GrainId id)
    {
        IGrainFactory grains = services.GetRequiredService<IGrainFactory>();
        IGrainManagementExtension grain = grains.GetGrain<IGrainManagementExtension>(id);
        if (HasClass(id.Type) && await grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grain).ConfigureAwait(false) is not null)
        {
            Task deactivated = grain.DeactivateOnIdle().AsTask();
            TaskWaits.Observe(deactivated);
            await deactivated.WaitAtMostAsync(LongestWait, TimeProvider.System).ConfigureAwait(false);
            await (deactivated.IsCompleted ? deactivated : Task.CompletedTask).ConfigureAwait(false);
        }
    }

    /// <summary>The data of a class may outlive it, and another set of silos may be another version.</summary>
    private bool HasClass(GrainType type)
    {
        GrainType declared = GenericGrainType.TryParse(type, out GenericGrainType generic)
            ? generic.GetUnconstructedGrainType().GrainType
            : type;
        return services
            .GetRequiredService<IClusterManifestProvider>()
            .Current.AllGrainManifests.Any(silo => silo.Grains.ContainsKey(declared));
    }

    /// <summary>Orleans then also tells the stream's agents. The key of its grain is <c>PROVIDER/NAMESPACE/KEY</c>.</summary>
    private async Task UnsubscribeAsync(GrainId subscriptions, string[] subscribers)
    {
        if (
            services.GetService<IStreamSubscriptionManagerAdmin>() is not { } admin
            || subscriptions.Key.ToString().Split('/', 3) is not [var provider, var space, var key]
        )
        {
            return;
        }

        IStreamSubscriptionManager manager = admin.GetStreamSubscriptionManager(StreamSubscriptionManagerType.ExplicitSubscribeOnly);
        var stream = StreamId.Create(space == StreamName.NoNamespace ? null! : space, key);
        foreach (StreamSubscription found in await manager.GetSubscriptions(provider, stream).ConfigureAwait(false))
        {
            if (subscribers.Contains($"{found.GrainId}"))
            {
                await manager.RemoveSubscription(provider, stream, found.SubscriptionId).ConfigureAwait(false);
            }
        }
    }
}

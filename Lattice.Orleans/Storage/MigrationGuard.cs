using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Lattice.Orleans.Classes;
using Lattice.Orleans.States;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Orleans can move an activation to another silo with its state and ETag. That state has only the members that both silos know, and its
/// next write would drop the others. So an activation that comes from other classes ends at once, and the next one reads the stored state.
/// </summary>
internal sealed class MigrationGuard(IServiceProvider services) : IConfigureGrainContextProvider
{
    private const string Key = "lattice.classes";

    /// <summary>Call it when an activation has read values that it keeps for another version. They cannot move either.</summary>
    public static void NoteKeptValues(IGrainContext? grain)
    {
        if (grain?.GetComponent<Participant>() is { } participant)
        {
            participant.KeepsValues = true;
        }
    }

    public bool TryGetConfigurator(
        GrainType grainType,
        GrainProperties properties,
        [NotNullWhen(true)] out IConfigureGrainContext? configurator
    )
    {
        // A stateless worker never moves, and its context takes no components.
        bool canMove =
            properties.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy) != "StatelessWorkerPlacement";
        Type[] states =
            canMove && services.GetRequiredService<GrainClassMap>().TryGetGrainClass(grainType, out Type? grain)
                ? [.. StateKind.StatesOf(grain).Where(state => IsOfLattice(state.Storage)).Select(state => state.Type)]
                : [];
        configurator = states is [] ? null : new Configurator(new Lazy<string>(() => HashOfClasses(states)));
        return configurator is not null;
    }

    private bool IsOfLattice(string? storage) => services.GetKeyedService<LatticeGrainStorage>(StateKind.StorageNamed(storage)) is not null;

    private string HashOfClasses(Type[] states)
    {
        IEnumerable<string> classes = services
            .GetRequiredService<OwnClasses>()
            .Within(states)
            .Select(own => $"{own.Name} {own.Version.Generation} {string.Join(' ', own.Version.Members.AsEnumerable())}")
            .Order(StringComparer.Ordinal);
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', classes))));
    }

    private sealed class Configurator(Lazy<string> classes) : IConfigureGrainContext
    {
        public void Configure(IGrainContext context)
        {
            var participant = new Participant(context, classes);
            context.SetComponent(participant);
            context.ObservableLifecycle.AddMigrationParticipant(participant);
        }
    }

    private sealed class Participant(IGrainContext grain, Lazy<string> classes) : IGrainMigrationParticipant
    {
        public bool KeepsValues { get; set; }

        public void OnDehydrate(IDehydrationContext dehydrationContext)
        {
            if (!KeepsValues)
            {
                dehydrationContext.TryAddValue(Key, classes.Value);
            }
        }

        public void OnRehydrate(IRehydrationContext rehydrationContext)
        {
            if (!rehydrationContext.TryGetValue(Key, out string? origin) || origin != classes.Value)
            {
                // By then the grain directory has this activation. Otherwise it would lead the next call to the former silo.
                grain.ObservableLifecycle.Subscribe(nameof(MigrationGuard), GrainLifecycleStage.First, End);
            }
        }

        private Task End(CancellationToken cancellation)
        {
            const string Reason = "Its state has moved between versions of the application, and is read again.";
            grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, Reason), CancellationToken.None);
            return Task.CompletedTask;
        }
    }
}

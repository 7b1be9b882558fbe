using Lattice.Silo.Configuration;

namespace Lattice.Silo.Membership;

/// <summary>Prepares the membership database before Orleans first reads it.</summary>
internal sealed class MembershipPreparation(NodeSettings settings) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(MembershipPreparation), ServiceLifecycleStage.RuntimeInitialize, cancellation =>
            MembershipDatabase.PrepareAsync(settings, cancellation)
        );
}

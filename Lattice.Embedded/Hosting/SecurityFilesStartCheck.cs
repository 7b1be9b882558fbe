namespace Lattice.Embedded.Hosting;

/// <summary>Aborts the start of a silo before it listens if its certificate, tokens file or cluster secret is invalid or missing.</summary>
internal sealed class SecurityFilesStartCheck(IServiceProvider services) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(SecurityFilesStartCheck), ServiceLifecycleStage.First, _ =>
        {
            SecurityWiring.Check(services);
            SecurityWiring.CheckAgainstCluster(services);
            return Task.CompletedTask;
        });
}

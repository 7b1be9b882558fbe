namespace Lattice.Node.Hosting;

/// <summary>A service that has to act when its node replaces its data, while the process keeps running.</summary>
public interface IRebuildParticipant
{
    /// <summary>The replicas still answer.</summary>
    Task BeforeCloseAsync(CancellationToken stopping) => Task.CompletedTask;

    /// <summary>The node's files are closed, and still in their place.</summary>
    Task AfterCloseAsync(CancellationToken stopping) => Task.CompletedTask;

    /// <summary>The new replicas have started. They catch up afterwards.</summary>
    Task AfterReopenAsync(CancellationToken stopping) => Task.CompletedTask;
}

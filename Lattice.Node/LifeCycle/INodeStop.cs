namespace Lattice.Node.LifeCycle;

/// <summary>The steps with which a host stops its node, in their order.</summary>
public interface INodeStop
{
    /// <summary>Whether grains may have lost their last writes, because the time was over.</summary>
    bool HasGivenUp { get; }

    /// <summary>The process is told to stop. Only a node in an application needs this step.</summary>
    void Begin(HostingApplication application);

    /// <summary>The host's other services have ended, and everything of the silo still works.</summary>
    /// <param name="hasFailed">Whether the silo stops because of a failure. Other silos cannot rely on its node then.</param>
    /// <param name="cancellation">The host's timeout.</param>
    Task BeforeGrainsAsync(bool hasFailed, CancellationToken cancellation);

    /// <summary>The silo's grains are deactivated, and the silos still answer each other.</summary>
    Task AfterGrainsAsync(CancellationToken cancellation);

    /// <summary>The silo has ended. Others need a majority until they have noted their end in the membership.</summary>
    Task AfterSiloAsync(CancellationToken cancellation);
}

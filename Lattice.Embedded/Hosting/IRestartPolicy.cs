namespace Lattice.Embedded.Hosting;

/// <summary>Restarts a node within its process. Only <c>lattice start</c> does that.</summary>
internal interface IRestartPolicy
{
    /// <summary>Plans a restart after a failure of the silo. Returns false if the process has to end instead.</summary>
    bool TryPlan();
}

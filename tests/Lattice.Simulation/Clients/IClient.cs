namespace Lattice.Simulation.Clients;

/// <summary>An application that executes operations of the workload on several lanes, until none are left.</summary>
internal interface IClient
{
    /// <summary>Lanes still running.</summary>
    int Working { get; }

    /// <summary>Pending calls, for error messages.</summary>
    IEnumerable<string> InFlight { get; }

    /// <summary>Starts the lanes that are not running.</summary>
    void Start();
}

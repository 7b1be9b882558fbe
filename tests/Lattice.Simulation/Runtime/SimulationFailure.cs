namespace Lattice.Simulation.Runtime;

/// <summary>The system under test violated a guarantee.</summary>
internal sealed class SimulationFailure(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The power of a simulated machine failed during an operation.</summary>
internal sealed class PowerFailedException() : Exception("The power of the simulated machine failed.");

/// <summary>A node refuses to start, in a way that its run expects. Its service manager tries again.</summary>
internal sealed class StartRefusedException(string message) : Exception(message);

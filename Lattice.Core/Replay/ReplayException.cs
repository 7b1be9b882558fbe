namespace Lattice.Core.Replay;

/// <summary>The entries do not continue the state, or lead to another one than they did in the cluster.</summary>
public sealed class ReplayException(string message) : IOException(message);

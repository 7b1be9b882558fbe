namespace Lattice.Protocol;

/// <summary>A service of a silo with an embedded node. That node accepts clients only once the silo is active.</summary>
internal sealed class NodeInProcess;

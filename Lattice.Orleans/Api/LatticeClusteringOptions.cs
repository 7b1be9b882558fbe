namespace Lattice.Orleans;

/// <summary>Options of the membership table.</summary>
public sealed class LatticeClusteringOptions : LatticeProviderOptions;

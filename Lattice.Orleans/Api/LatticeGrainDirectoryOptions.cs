namespace Lattice.Orleans;

/// <summary>Options of a grain directory.</summary>
public sealed class LatticeGrainDirectoryOptions : LatticeProviderOptions;

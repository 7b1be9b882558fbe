namespace Lattice.Orleans.Connections;

/// <summary>A provider that stores data of the application.</summary>
/// <param name="Name">Name of its options.</param>
/// <param name="Options">The options.</param>
internal sealed record DataProvider(string Name, LatticeProviderOptions Options);

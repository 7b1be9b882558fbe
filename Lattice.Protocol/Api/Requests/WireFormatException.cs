namespace Lattice.Grains.Requests;

/// <summary>Data does not follow <c>docs/internals/wire-format.md</c>.</summary>
public sealed class WireFormatException(string message) : Exception(message);

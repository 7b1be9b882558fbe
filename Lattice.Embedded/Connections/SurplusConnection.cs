namespace Lattice.Embedded.Connections;

/// <summary>Feature of a connection beyond the limits. It stays open only to tell its caller the reason.</summary>
internal sealed record SurplusConnection(string Reason);

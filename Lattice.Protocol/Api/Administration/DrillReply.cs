namespace Lattice.Grains;

/// <summary>Response to a fault injection.</summary>
/// <param name="IsDone">Whether the fault was injected, or is armed for the next occasion.</param>
/// <param name="Message">Effect of the fault, or the reason for a rejection and the remedy.</param>
[GenerateSerializer, Immutable, Alias("lattice.drill-reply")]
public sealed record DrillReply([property: Id(0)] bool IsDone, [property: Id(1)] string Message);

namespace Lattice.Protocol.Peers;

/// <summary>Progress of a long-running task of a node.</summary>
/// <param name="IsDone">Whether the task has ended.</param>
/// <param name="Failure">Reason for a failure and the remedy; null if none.</param>
/// <param name="Bytes">Bytes written so far.</param>
/// <param name="Facts">Results by name.</param>
[GenerateSerializer, Immutable, Alias("lattice.node-task")]
internal sealed record NodeTask(
    [property: Id(0)] bool IsDone,
    [property: Id(1)] string? Failure,
    [property: Id(2)] long Bytes,
    [property: Id(3)] IReadOnlyDictionary<string, string> Facts
);

using Lattice.Grains.Access;

namespace Lattice.Grains.Calls;

// The arguments of each method in GrainCalls, as JSON objects. The names are part of the wire format.

internal sealed record NoArguments
{
    public static NoArguments Instance { get; } = new();
}

internal sealed record StatusArguments(int TimeoutMs);

internal sealed record TraceArguments(int Node, uint? Group, int Last, int TimeoutMs);

internal sealed record NodeArguments(int Node);

internal sealed record DrillArguments(int Node, string Kind, uint Group, string Who);

internal sealed record VerifyArguments(int Node, bool Begin);

internal sealed record BackupOpenArguments(int Node, Guid Id, string Who, uint[]? Groups = null);

internal sealed record BackupReadArguments(int Node, Guid Id, long Number);

internal sealed record BackupCloseArguments(int Node, Guid Id, bool IsWhole);

internal sealed record OperationArguments(Guid Id);

internal sealed record CancelArguments(Guid Id, string Who);

internal sealed record CreateTokenArguments(TokenRecord Token, string Who);

internal sealed record RevokeTokenArguments(string Name, string Who);

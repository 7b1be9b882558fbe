namespace Lattice.Grains.Access;

/// <summary>Outcome of a request about tokens.</summary>
public enum TokenOutcome
{
    /// <summary>The request succeeded.</summary>
    Done = 0,

    /// <summary>The tokens were already revoked.</summary>
    WasRevoked = 1,

    /// <summary>No node knows a token of that name.</summary>
    NotFound = 2,

    /// <summary>The request is invalid; nothing was changed.</summary>
    Refused = 3,

    /// <summary>
    /// The cluster does not replicate tokens, because authentication is off. Each node uses its
    /// tokens file; nothing was changed.
    /// </summary>
    NotSupported = 4,

    /// <summary>The system group has no majority, or lost its leader during the request.</summary>
    Unavailable = 5,
}

/// <summary>Response to a request about tokens.</summary>
[GenerateSerializer, Immutable, Alias("lattice.token-reply")]
public sealed record TokenReply
{
    /// <summary>Outcome of the request.</summary>
    [Id(0)]
    public TokenOutcome Outcome { get; init; }

    /// <summary>Reason for the failure and the remedy; empty on success.</summary>
    [Id(1)]
    public string Message { get; init; } = "";

    /// <summary>All tokens for a list, the changed one for an update, and for a rotation the new secret and then the former ones.</summary>
    [Id(2)]
    public IReadOnlyList<ListedToken> Tokens { get; init; } = [];

    /// <summary>
    /// After a change: the members that have not confirmed it, and apply it when they reach the others.
    /// </summary>
    [Id(3)]
    public IReadOnlyList<int>? UnconfirmedNodes { get; init; }
}

/// <summary>A token in a list.</summary>
/// <param name="Token">The token.</param>
/// <param name="OnlyOn">Nodes that know the token, if other nodes responded without it; empty if all of them know it.</param>
[GenerateSerializer, Immutable, Alias("lattice.listed-token")]
public sealed record ListedToken([property: Id(0)] TokenRecord Token, [property: Id(1)] IReadOnlyList<int> OnlyOn);

namespace Lattice.Grains.Access;

/// <summary>
/// The replicated access tokens of the cluster; key 0. The gateway of the caller handles the call. Every node uses a change as
/// soon as its replica has applied it.
/// </summary>
[Alias("lattice.tokens")]
public interface ITokenGrain : IGrainWithIntegerKey
{
    /// <summary>All tokens in order of creation, including those of the nodes' tokens files.</summary>
    [Alias("list")]
    [ResponseTimeout("00:00:10")]
    ValueTask<TokenReply> List();

    /// <summary>Adds a token. The caller generates it and sends only its hash. Idempotent for the same hash.</summary>
    /// <param name="token">The token.</param>
    /// <param name="who">Caller, for the audit trail.</param>
    [Alias("create")]
    [ResponseTimeout("00:00:15")]
    ValueTask<TokenReply> Create(TokenRecord token, string who);

    /// <summary>Revokes all tokens of a name.</summary>
    /// <param name="name">Name of the tokens.</param>
    /// <param name="who">Caller, for the audit trail.</param>
    [Alias("revoke")]
    [ResponseTimeout("00:00:15")]
    ValueTask<TokenReply> Revoke(string name, string who);
}

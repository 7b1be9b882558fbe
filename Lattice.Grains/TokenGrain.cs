using Lattice.Grains.Placement;
using Lattice.Node.Tokens;
using Orleans.Concurrency;

namespace Lattice.Grains.Access;

[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class TokenGrain(TokenService tokens) : Grain, ITokenGrain
{
    public ValueTask<TokenReply> List() => new(tokens.ListAsync());

    public ValueTask<TokenReply> Create(TokenRecord token, string who) => new(tokens.CreateAsync(token, CallerContext.Describe(who)));

    public ValueTask<TokenReply> Revoke(string name, string who) => new(tokens.RevokeAsync(name, CallerContext.Describe(who)));
}

using Lattice.Grains.Placement;
using Lattice.Node.Calls;
using Orleans.Concurrency;

namespace Lattice.Grains.Access;

[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class TokenGrain(IClusterCalls cluster) : Grain, ITokenGrain
{
    public ValueTask<TokenReply> List() => new(cluster.ListTokensAsync());

    public ValueTask<TokenReply> Create(TokenRecord token, string who) => new(cluster.CreateTokenAsync(token, CallerContext.Describe(who)));

    public ValueTask<TokenReply> Revoke(string name, string who) => new(cluster.RevokeTokenAsync(name, CallerContext.Describe(who)));
}

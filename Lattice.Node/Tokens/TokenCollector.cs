using Lattice.Grains.Access;
using Lattice.Node.Peers;

namespace Lattice.Node.Tokens;

/// <summary>Collects the tokens of all nodes, since each node can have its own tokens file.</summary>
internal sealed class TokenCollector(PeerDirectory peers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Returns the tokens of the nodes that respond, in order of creation. A token that one node rejects is listed as rejected.
    /// </summary>
    public async Task<IReadOnlyList<ListedToken>> AskAsync()
    {
        (int Node, IReadOnlyList<TokenRecord>? Tokens)[] answers = await Task.WhenAll(
                peers.Known.Select(async known => (known.Node, await AskAsync(known.Node).ConfigureAwait(false)))
            )
            .ConfigureAwait(false);
        int answered = answers.Count(a => a.Tokens is not null);
        return
        [
            .. answers
                .SelectMany(a => (a.Tokens ?? []).Select(token => (a.Node, Token: token)))
                .GroupBy(a => a.Token.Hash, StringComparer.Ordinal)
                .Select(same => new ListedToken(
                    same.Select(a => a.Token).Aggregate((one, other) => one.RestrictedBy(other)),
                    same.Count() < answered ? [.. same.Select(a => a.Node).Order()] : []
                ))
                .OrderBy(t => t.Token.CreatedAt),
        ];
    }

    private Task<IReadOnlyList<TokenRecord>?> AskAsync(int node) => peers.AskOperatorAsync(node, static peer => peer.Tokens(), Timeout);
}

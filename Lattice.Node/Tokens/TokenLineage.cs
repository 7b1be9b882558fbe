namespace Lattice.Node.Tokens;

/// <summary>
/// The revisions whose changes the cluster's tokens contain. A comparison of revisions cannot tell that: after a recovery, the tokens get
/// higher revisions than the changes that it has lost.
/// </summary>
internal sealed class TokenLineage
{
    /// <summary>A record keeps this many. A change that is older than all of them counts as contained.</summary>
    public const int MaxRevisions = 1000;

    private readonly ulong[] _revisions;

    /// <param name="revision">The revision of the record with the tokens.</param>
    public TokenLineage(ClusterTokens tokens, ulong revision) => _revisions = [.. (tokens.Lineage ?? []).Append(revision).Order()];

    public bool Contains(ulong revision) => revision < _revisions[0] || Array.BinarySearch(_revisions, revision) >= 0;

    /// <summary>Encodes the tokens that replace those of this lineage.</summary>
    /// <param name="carried">Revisions of other histories whose changes they take over.</param>
    public byte[] EncodeNext(ClusterTokens next, params IEnumerable<ulong> carried) =>
        (next with { Lineage = [.. _revisions.Union(carried).Order().TakeLast(MaxRevisions)] }).Encode();
}

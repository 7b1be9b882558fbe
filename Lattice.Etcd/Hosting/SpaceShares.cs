using System.Runtime.CompilerServices;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Hosting;

/// <summary>Describes a token's part of etcd's key space.</summary>
internal static class SpaceShares
{
    private static readonly ConditionalWeakTable<TokenRecord, SpaceShare> Known = [];

    /// <summary>The token's name in etcd's leases and in messages.</summary>
    public static string OwnerOf(TokenRecord token) => $"token '{token.Name}'";

    /// <summary>Returns null if the token may write all keys, or none.</summary>
    public static SpaceShare? Of(TokenRecord token) =>
        token.Role >= LatticeRole.Write || Permissions.Of(token).Counted.Count == 0 ? null : Known.GetValue(token, Create);

    private static SpaceShare Create(TokenRecord token) =>
        new()
        {
            Owner = OwnerOf(token),
            Prefixes =
            {
                Permissions.Of(token).Counted.Where(prefix => !SystemKeys.IsSystem(prefix)).Select(prefix => ByteString.CopyFrom(prefix)),
            },
            QuotaBytes = token.QuotaBytes ?? 0,
        };
}

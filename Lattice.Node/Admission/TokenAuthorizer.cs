using System.Globalization;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;

namespace Lattice.Node.Admission;

/// <summary>
/// Authorizes every call from outside the cluster, whichever port and protocol it uses. Reports rejections to the caller, the log and the
/// audit log.
/// </summary>
/// <param name="audit">Null on a standby, which cannot write.</param>
internal sealed class TokenAuthorizer(TokenStore tokens, AccessLog log, NodeInfo node, TimeProvider time, RefusalAudit? audit = null)
    : ITokenAuthorizer
{
    public TokenRecord? FindValid(string token) =>
        tokens.Find(token) is { } bearer && RefusalOf(bearer, new Demand("", LatticeRole.None)) is null ? bearer : null;

    public TokenRecord? Find(ClientIdentity client) =>
        client.Token is { } token ? tokens.Find(token)
        : client.Certificate is { } name ? tokens.FindByCertificate(name)
        : null;

    public bool Permits(ClientIdentity client, Demand demand) =>
        Find(client) is { } bearer && RefusalOf(bearer, demand) is null && demand.Keys?.Invoke(bearer) is null;

    public AccessRefusedException? Authorize(ClientIdentity client, Demand demand, out TokenRecord? bearer)
    {
        bearer = Find(client);
        AccessRefusal? refusal =
            bearer is not null ? RefusalOf(bearer, demand)
            : client.Token is null ? AccessRefusal.TokenMissing
            : AccessRefusal.TokenUnknown;
        return refusal is { } why ? Reject(why, client, demand, bearer, violation: null)
            : demand.Keys?.Invoke(bearer!) is { } found ? Reject(AccessRefusal.OutsideGrant, client, demand, bearer, found)
            : null;
    }

    private static string Word(LatticeRole role) => role.ToString().ToLowerInvariant();

    private static string Day(DateTimeOffset? moment) =>
        moment?.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture) ?? "";

    private AccessRefusal? RefusalOf(TokenRecord bearer, Demand demand)
    {
        bool mayUseGrants = bearer.Grants is { Count: > 0 } && (demand.Role == LatticeRole.None || demand.Keys is not null);
        bool hasRole = bearer.Role >= demand.Role && bearer.Role != LatticeRole.None;
        return bearer.RefusalAt(time.GetUtcNow()) ?? (hasRole || mayUseGrants ? null : AccessRefusal.RoleTooLow);
    }

    private AccessRefusedException Reject(
        AccessRefusal why,
        ClientIdentity client,
        Demand demand,
        TokenRecord? bearer,
        Violation? violation
    )
    {
        string role = Word(demand.Role == LatticeRole.None ? LatticeRole.Read : demand.Role);
        (AccessReason reason, string happened, string remedy) = why switch
        {
            AccessRefusal.TokenMissing => (
                AccessReason.TokenMissing,
                "the call has no token",
                "Create one on a node with 'lattice token create NAME --role read' (or write, or admin). Pass it with "
                    + "LATTICE_TOKEN or --token-file, or in an application with LatticeClientOptions.Token."
            ),
            AccessRefusal.TokenUnknown => (
                AccessReason.TokenUnknown,
                "its token is unknown",
                "Check that the token is complete and belongs to this cluster. 'lattice token list' on a node's host lists the "
                    + "tokens, and 'lattice token create NAME --role read' (or write, or admin) creates one."
            ),
            AccessRefusal.TokenRevoked => (
                AccessReason.TokenRevoked,
                $"the token '{bearer!.Name}' was revoked on {Day(bearer.RevokedAt)}",
                $"Ask an operator for a new one ('lattice token create NAME --role {role}')."
            ),
            AccessRefusal.TokenExpired => (
                AccessReason.TokenExpired,
                $"the token '{bearer!.Name}' expired on {Day(bearer.ExpiresAt)}",
                $"Use its new secret if it was rotated. Otherwise an operator creates one with 'lattice token rotate {bearer.Name}'."
            ),
            AccessRefusal.OutsideGrant => (
                AccessReason.OutsideGrant,
                $"the token '{bearer!.Name}' may not {violation!.Action}",
                violation.IsOfAnotherToken
                    ? "Use the token that has created it."
                    : $"It has {bearer.DescribeOptions()}. An operator adds a grant with "
                        + $"'lattice token update {bearer.Name} --allow {(violation.OnlyReads ? Word(LatticeRole.Read) : role)}:PREFIX'."
            ),
            _ => (
                AccessReason.RoleTooLow,
                $"the token '{bearer!.Name}' has {(bearer.Role == LatticeRole.None ? "no role" : $"the role {Word(bearer.Role)}")}, "
                    + $"but the call needs {role}",
                $"Use a token with that role: 'lattice token create NAME --role {role}' on a node creates one."
            ),
        };
        string who = bearer is null ? "an unknown client" : $"token '{bearer.Name}'";

        // Only the client learns the key.
        string logged = reason == AccessReason.OutsideGrant ? $"the {who} may not {violation!.ActionWithoutKeys}" : happened;
        log.Call(reason, demand.Call, who, client.Address, logged);
        if (demand.Role == LatticeRole.Admin)
        {
            audit?.Note(who, demand.Call, logged);
        }

        return new AccessRefusedException(
            why,
            $"Node {node.Node} of cluster '{node.ClusterName}' rejected the call {demand.Call}: {happened}. Nothing was done. {remedy}"
        )
        {
            Requests = violation?.Requests?.ToArray(),
        };
    }
}

using System.Globalization;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;

namespace Lattice.Silo.Security;

/// <summary>
/// Authorizes callers from outside the cluster by their token. Reports rejections to the caller, the log and the audit log.
/// </summary>
internal sealed class TokenAuthorizer(TokenStore tokens, AccessLog log, RefusalAudit audit, NodeInfo node, TimeProvider time)
{
    /// <summary>Checks a token.</summary>
    /// <param name="token">The token; null: the caller sent none.</param>
    /// <param name="required">Role that the call needs.</param>
    /// <param name="bearer">Record of the token; null: the token is unknown.</param>
    /// <returns>The reason for a rejection; null: the call is authorized.</returns>
    public AccessRefusal? Authorize(string? token, LatticeRole required, out TokenRecord? bearer)
    {
        bearer = token is null ? null : tokens.Find(token);
        return bearer is null
            ? token is null
                ? AccessRefusal.TokenMissing
                : AccessRefusal.TokenUnknown
            : bearer.RefusalAt(time.GetUtcNow()) ?? (bearer.Role < required ? AccessRefusal.RoleTooLow : null);
    }

    /// <summary>Logs a rejection and returns the exception for the caller.</summary>
    /// <param name="why">Reason for the rejection.</param>
    /// <param name="what">The rejected call.</param>
    /// <param name="where">Address of the caller.</param>
    /// <param name="bearer">Record of the token; null: the token is unknown.</param>
    /// <param name="required">Role that the call needs.</param>
    public AccessRefusedException Reject(AccessRefusal why, string what, string where, TokenRecord? bearer, LatticeRole required)
    {
        string role = required.ToString().ToLowerInvariant();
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
                $"Create a new one: 'lattice token create {bearer.Name} --role {role}'."
            ),
            _ => (
                AccessReason.RoleTooLow,
                $"the token '{bearer!.Name}' has the role {bearer.Role.ToString().ToLowerInvariant()}, but the call needs {role}",
                $"Use a token with that role: 'lattice token create NAME --role {role}' on a node creates one."
            ),
        };
        string who = bearer is null ? "an unknown client" : $"token '{bearer.Name}'";
        log.Call(reason, what, who, where, happened);
        if (required == LatticeRole.Admin)
        {
            audit.Note(who, what, happened);
        }

        return new AccessRefusedException(
            why,
            $"Node {node.Node} of cluster '{node.ClusterName}' rejected the call {what}: {happened}. Nothing was done. {remedy}"
        );
    }

    private static string Day(DateTimeOffset? moment) =>
        moment?.UtcDateTime.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture) ?? "";
}

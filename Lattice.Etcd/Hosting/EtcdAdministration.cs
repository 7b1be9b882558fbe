using System.Collections.Concurrent;
using Lattice.Core.Commands;
using Lattice.Grains;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;
using Microsoft.AspNetCore.Http.Features;

namespace Lattice.Etcd.Hosting;

/// <summary>Gives the etcd endpoint the cluster's members, tokens and operations.</summary>
internal sealed class EtcdAdministration(
    IEtcdPort port,
    NodeInfo self,
    IEtcdHost host,
    MemberDirectory members,
    IPeerDirectory peers,
    IOperations operations,
    AuditTrail audit,
    AccessLog log,
    ILoginWithdrawals withdrawals,
    TimeProvider time,
    TokenStore? tokens = null,
    ITokenAuthorizer? authorizer = null,
    IRequestGate? gate = null
) : IEtcdAdministration
{
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromMilliseconds(500);

    // A member that is down keeps its last known URL.
    private readonly ConcurrentDictionary<int, (IReplicaCalls Process, string Url)> _urls = new();

    public bool RequiresTokens => authorizer is not null;

    public ILoginWithdrawals Withdrawals => withdrawals;

    public IEnumerable<(string Name, LatticeRole Role)> Tokens =>
        (tokens?.Current ?? []).Where(t => t.RefusalAt(time.GetUtcNow()) is null).Select(t => (t.Name, t.Role));

    public string? CertificateOf(IFeatureCollection connection) => port.CertificateOf(connection);

    public bool IsToken(Credentials client) => authorizer?.Find(IdentityOf(client)) is not null;

    public Principal Authorize(Credentials client, string method, LatticeRole required, KeyCheck? keys)
    {
        Demand demand = required switch
        {
            LatticeRole.Admin => new Demand(method, required),
            LatticeRole.Write => new Demand(method, required, Check),
            _ => new Demand(method, LatticeRole.Read, Check),
        };
        return authorizer!.Authorize(IdentityOf(client), demand, out TokenRecord? bearer)?.Refusal switch
        {
            null when Permissions.Of(bearer!) is var granted => new Principal(
                SpaceShares.OwnerOf(bearer!),
                granted.IsAdministrator ? LatticeRole.Admin : required,
                granted.Readable,
                granted.Writable
            )
            {
                Share = SpaceShares.Of(bearer!),
            },
            AccessRefusal.TokenMissing => throw Errors.UserEmpty,
            AccessRefusal.RoleTooLow or AccessRefusal.OutsideGrant => throw Errors.PermissionDenied,
            _ => throw Errors.InvalidToken,
        };

        Violation? Check(TokenRecord token)
        {
            var granted = Permissions.Of(token);
            return required == LatticeRole.Write && granted.Writable.Ranges.Count == 0 ? new Violation("write")
                : keys?.Invoke(granted.Readable, granted.Writable) is { } action ? new Violation(action)
                : null;
        }
    }

    public bool TryClaim(IFeatureCollection connection, string owner) => port.TryClaim(connection, owner);

    public string? Admit(Credentials client, bool isLimited) =>
        authorizer?.Find(IdentityOf(client)) is { } token ? gate!.Count(token, isLimited)?.Message : null;

    public void Deny(Credentials client, string method, string? who, string why)
    {
        AccessReason reason =
            who is not null ? AccessReason.OutsideGrant
            : client.Token is null ? AccessReason.TokenMissing
            : AccessReason.TokenUnknown;
        log.Call(reason, method, who ?? "an unknown client", client.Address, why);
    }

    public void Audit(string who, string what) => _ = audit.NoteAsync(new AuditEvent(time.GetUtcNow(), who, what, "done", "", Guid.Empty));

    public Task<Member[]> GetMembersAsync() => Task.WhenAll(members.Members().Select(DescribeAsync));

    public async Task<string?> MoveLeaderAsync(int node, string who, CancellationToken cancellation)
    {
        var request = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = Grains.OperationKind.TransferLeadership,
            Node = node,
            Who = who,
            Title = $"transfer-leadership {node}",
        };
        OperationReport? report = await operations.StartAsync(request).ConfigureAwait(false);
        var poll = new RetryTimer(time, Timeout.InfiniteTimeSpan, cancellation);
        while (report is { Refusal: null, HasEnded: false } && await poll.NextAsync().ConfigureAwait(false))
        {
            report = await operations.FindAsync(request.Id).ConfigureAwait(false);
        }

        return report is null ? "The operation was lost. Check 'lattice status'." : report.Refusal ?? report.Failure;
    }

    private static ClientIdentity IdentityOf(Credentials client) => new(client.Token, client.Certificate, client.Address);

    private async Task<Member> DescribeAsync(int node)
    {
        if (node != self.Node && peers.Find(node) is { } process && !ReferenceEquals(_urls.GetValueOrDefault(node).Process, process))
        {
            Task call = AskAsync(node, process);
            TaskWaits.Observe(call);
            await call.WaitAsync(PeerTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var member = new Member
        {
            ID = (ulong)node,
            Name = NodeInfo.SiloName(node),
            PeerURLs = { $"lattice://{members.AddressOf(node)}" },
        };
        member.ClientURLs.AddRange((node == self.Node ? host.Url : _urls.GetValueOrDefault(node).Url) is { Length: > 0 } url ? [url] : []);
        return member;
    }

    private async Task AskAsync(int node, IReplicaCalls process) =>
        _urls[node] = (process, await process.GetEtcdUrl().ConfigureAwait(false));
}

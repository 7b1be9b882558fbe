using System.Collections.Concurrent;
using Lattice.Etcd;
using Lattice.Etcd.Protos;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;
using Lattice.Silo.Security;

namespace Lattice.Silo.Etcd;

/// <summary>Gives the etcd endpoint the cluster's members, tokens and operations.</summary>
internal sealed class EtcdAdministration(
    NodeInfo self,
    IEtcdHost host,
    MemberDirectory members,
    PeerDirectory peers,
    IOperations operations,
    TimeProvider time,
    TokenStore? tokens = null,
    TokenAuthorizer? authorizer = null
) : IEtcdAdministration
{
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromMilliseconds(500);

    // A member that is down keeps its last known URL.
    private readonly ConcurrentDictionary<int, (IReplicaCalls Process, string Url)> _urls = new();

    public bool RequiresTokens => authorizer is not null;

    public IEnumerable<(string Name, Role Role)> Users =>
        (tokens?.Current ?? [])
            .Where(t => t.RefusalAt(time.GetUtcNow()) is null)
            .Select(t => (t.Name, Enum.Parse<Role>(t.Role.ToString())));

    public Access Authorize(string? token, Role required, string method, string address)
    {
        LatticeRole role = required switch
        {
            Role.Read => LatticeRole.Read,
            Role.Write => LatticeRole.Write,
            _ => LatticeRole.Admin,
        };
        if (authorizer is null || authorizer.Authorize(token, role, out TokenRecord? bearer) is not { } refusal)
        {
            return Access.Granted;
        }

        _ = authorizer.Reject(refusal, method, address, bearer, role);
        return refusal switch
        {
            AccessRefusal.TokenMissing => Access.TokenMissing,
            AccessRefusal.RoleTooLow => Access.RoleTooLow,
            _ => Access.TokenInvalid,
        };
    }

    public Task<Member[]> GetMembersAsync() => Task.WhenAll(members.Members().Select(DescribeAsync));

    public async Task<string?> MoveLeaderAsync(int node, string? token, CancellationToken cancellation)
    {
        var request = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.TransferLeadership,
            Node = node,
            Who = tokens?.Find(token ?? "") is { } bearer ? $"token '{bearer.Name}'" : "an etcd client",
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

    private async Task<Member> DescribeAsync(int node)
    {
        if (node != self.Node && peers.Find(node) is { } process && !ReferenceEquals(_urls.GetValueOrDefault(node).Process, process))
        {
            Task call = AskAsync(node, process);
            call.Ignore();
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

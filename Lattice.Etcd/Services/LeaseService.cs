namespace Lattice.Etcd.Services;

internal sealed class LeaseService(EtcdLayer layer)
{
    private const string Name = "etcdserverpb.Lease/Lease";

    public void AddTo(IMethodTable table)
    {
        table.Unary<LeaseGrantRequest, LeaseResponse>(new($"{Name}Grant", LatticeRole.Write, "lease/grant"), (r, call) =>
            ExecuteAsync(new Proposal { Grant = r }, call)
        );
        table.Unary<LeaseRequest, LeaseResponse>(new($"{Name}Revoke", LatticeRole.Write, "lease/revoke", "kv/lease/revoke"), (r, call) =>
            ExecuteAsync(new Proposal { Revoke = r.ID }, call)
        );
        table.Unary<LeaseRequest, LeaseResponse>(
            new($"{Name}TimeToLive", LatticeRole.Read, "lease/timetolive", "kv/lease/timetolive"),
            (r, call) => ExecuteAsync(new Proposal { TimeToLive = r }, call)
        );
        table.Unary<EmptyRequest, LeaseLeasesResponse>(
            new($"{Name}Leases", LatticeRole.Read, "lease/leases", "kv/lease/leases"),
            ListAsync
        );
        table.Streaming<LeaseRequest, LeaseResponse>(new($"{Name}KeepAlive", LatticeRole.Write, "lease/keepalive"), KeepAliveAsync);
    }

    private async Task<LeaseResponse> ExecuteAsync(Proposal proposal, Call call)
    {
        Reply reply = await call.ProposeAsync(layer, proposal, proposal.TimeToLive is null ? LatticeRole.Write : LatticeRole.Read);
        LeaseResponse response = reply.Lease ?? new LeaseResponse();
        response.Header = layer.Header(reply.Revision);
        return response;
    }

    private async Task<LeaseLeasesResponse> ListAsync(EmptyRequest request, Call call)
    {
        Reply reply = await call.ProposeAsync(layer, new Proposal { Leases = request }, LatticeRole.Read);
        reply.Leases.Header = layer.Header(reply.Revision);
        return reply.Leases;
    }

    /// <summary>Clients renew all their leases on one stream. Renewals that arrive together share a round trip to the quorum.</summary>
    private async Task KeepAliveAsync(IAsyncEnumerable<LeaseRequest> requests, Send<LeaseResponse> send, Call call)
    {
        await using var reader = new RequestReader<LeaseRequest>(requests, call.Cancellation);
        while (!reader.HasEnded)
        {
            await reader.Arrived;
            List<LeaseRequest> batch = await reader.TakeAsync();
            await send(await Task.WhenAll(batch.Select(request => ExecuteAsync(new Proposal { Renew = request.ID }, call))));
        }
    }
}

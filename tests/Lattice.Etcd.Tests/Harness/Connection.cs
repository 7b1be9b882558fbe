using Etcdserverpb;
using Grpc.Core;
using Grpc.Net.Client;

namespace Lattice.Etcd.Tests.Harness;

/// <summary>A gRPC client of one node, without retries.</summary>
internal sealed class Connection(string url) : IDisposable
{
    public string Url => url;

    public GrpcChannel Channel { get; } =
        GrpcChannel.ForAddress(url, new() { MaxReceiveMessageSize = null, MaxReconnectBackoff = TimeSpan.FromSeconds(1) });

    public KV.KVClient Kv => new(Channel);

    public Lease.LeaseClient Leases => new(Channel);

    public Auth.AuthClient Auth => new(Channel);

    public Maintenance.MaintenanceClient Maintenance => new(Channel);

    public async Task<long> PutAsync(string key, string value, long lease = 0) => (
            await Kv.PutAsync(
                new PutRequest
                {
                    Key = Bytes(key),
                    Value = Bytes(value),
                    Lease = lease,
                }
            )
        ).Header.Revision;

    public async Task<Mvccpb.KeyValue?> GetAsync(string key) =>
        (await Kv.RangeAsync(new RangeRequest { Key = Bytes(key) })).Kvs.SingleOrDefault();

    public async Task<RangeResponse> GetAllAsync(long revision = 0) =>
        await Kv.RangeAsync(
            new RangeRequest
            {
                Key = Bytes("\0"),
                RangeEnd = Bytes("\0"),
                Revision = revision,
            }
        );

    public async Task<long> GrantAsync(long seconds = 3600) => (await Leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = seconds })).ID;

    /// <summary>Returns a stream whose watcher is created.</summary>
    public async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> WatchAsync(
        WatchCreateRequest request,
        Metadata? headers = null
    )
    {
        var stream = new Watch.WatchClient(Channel).Watch(headers);
        await stream.RequestStream.WriteAsync(new WatchRequest { CreateRequest = request });
        Assert.True((await stream.ResponseStream.NextAsync()).Created);
        return stream;
    }

    public void Dispose() => Channel.Dispose();
}

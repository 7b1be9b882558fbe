using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Lattice.Bench.Peers.Etcd;

/// <summary>Calls etcd over gRPC with one connection to each node, in turns. Like etcd's own clients, it skips unreachable nodes.</summary>
internal sealed class EtcdStoreClient : IOrderedClient
{
    private readonly List<GrpcChannel> _channels;
    private readonly List<KV.KVClient> _clients;
    private int _next;

    /// <summary>Connects to the nodes at these comma-separated addresses. A folder with certificates may follow after '#'.</summary>
    public EtcdStoreClient(string address)
    {
        string[] parts = address.Split('#');
        Certificates? tls = parts is [_, var folder] ? new(folder) : null;
        _channels = [.. parts[0].Split(',').Select(url => GrpcChannel.ForAddress(url, new() { HttpHandler = tls?.CreateHandler() }))];
        _clients = [.. _channels.Select(channel => new KV.KVClient(channel))];
    }

    public Task WriteAsync(byte[] key, byte[] value, CancellationToken cancellation)
    {
        var request = new PutRequest { Key = UnsafeByteOperations.UnsafeWrap(key), Value = UnsafeByteOperations.UnsafeWrap(value) };
        return CallAsync(client => client.PutAsync(request, cancellationToken: cancellation));
    }

    /// <summary>Writes up to 128 records in one transaction.</summary>
    public Task WriteAsync(IEnumerable<(byte[] Key, byte[] Value)> records, CancellationToken cancellation)
    {
        var request = new TxnRequest();
        foreach ((byte[] key, byte[] value) in records)
        {
            var put = new PutRequest { Key = ByteString.CopyFrom(key), Value = ByteString.CopyFrom(value) };
            request.Success.Add(new RequestOp { RequestPut = put });
        }

        return CallAsync(client => client.TxnAsync(request, cancellationToken: cancellation));
    }

    public Task ReadAsync(byte[] key, CancellationToken cancellation)
    {
        var request = new RangeRequest { Key = UnsafeByteOperations.UnsafeWrap(key) };
        return CallAsync(client => client.RangeAsync(request, cancellationToken: cancellation));
    }

    public Task ScanAsync(byte[] from, int limit, CancellationToken cancellation)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFrom(from),
            RangeEnd = ByteString.CopyFrom(IOrderedClient.EndOf(from)),
            Limit = limit,
        };
        return CallAsync(client => client.RangeAsync(request, cancellationToken: cancellation));
    }

    public ValueTask DisposeAsync()
    {
        _channels.ForEach(channel => channel.Dispose());
        return ValueTask.CompletedTask;
    }

    private async Task CallAsync<T>(Func<KV.KVClient, AsyncUnaryCall<T>> call)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                using AsyncUnaryCall<T> running = call(_clients[(int)((uint)Interlocked.Increment(ref _next) % _clients.Count)]);
                await running.ConfigureAwait(false);
                return;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && attempt < _clients.Count)
            {
                // Tries the next node.
            }
        }
    }
}

using System.Collections.Concurrent;
using dotnet_etcd;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Mvccpb;
using V3Lockpb;

namespace Lattice.Bench.Recipes;

/// <summary>etcd has no increment, so a counter is a compare-and-set. Leases are reused, which saves etcd a write each time.</summary>
internal sealed class EtcdRecipes(string address) : IRecipes, IDisposable
{
    private readonly EtcdClient _client = new(address, configureChannelOptions: options =>
        options.Credentials = ChannelCredentials.Insecure
    );
    private readonly ConcurrentQueue<long> _leases = new();

    public async Task IncrementAsync(string key)
    {
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8(key) };
        for (RangeResponse? found = await _client.GetAsync(read); found is not null; )
        {
            KeyValue? counter = found.Kvs.FirstOrDefault();
            long sum = 1 + long.Parse(counter?.Value.ToStringUtf8() ?? "0", provider: null);
            TxnResponse result = await _client.TransactionAsync(
                new TxnRequest
                {
                    Compare =
                    {
                        new Compare
                        {
                            Key = read.Key,
                            Target = Compare.Types.CompareTarget.Mod,
                            ModRevision = counter?.ModRevision ?? 0,
                        },
                    },
                    Success =
                    {
                        new RequestOp
                        {
                            RequestPut = new PutRequest { Key = read.Key, Value = ByteString.CopyFromUtf8($"{sum}") },
                        },
                    },
                    Failure = { new RequestOp { RequestRange = read } },
                }
            );
            found = result.Succeeded ? null : result.Responses[0].ResponseRange;
        }
    }

    public async Task LockAndReleaseAsync(string name)
    {
        long lease = await TakeLeaseAsync();
        LockResponse held = await _client.LockAsync(new LockRequest { Name = ByteString.CopyFromUtf8(name), Lease = lease });
        await _client.UnlockAsync(new UnlockRequest { Key = held.Key });
        _leases.Enqueue(lease);
    }

    public async Task SetAsync(string key, byte[] value)
    {
        long lease = await TakeLeaseAsync();
        await _client.PutAsync(
            new PutRequest
            {
                Key = ByteString.CopyFromUtf8(key),
                Value = ByteString.CopyFrom(value),
                Lease = lease,
            }
        );
        _leases.Enqueue(lease);
    }

    public Task GetAsync(string key) => _client.GetAsync(key);

    public void Dispose() => _client.Dispose();

    private async Task<long> TakeLeaseAsync() =>
        _leases.TryDequeue(out long lease)
            ? lease
            : (await _client.LeaseGrantAsync(new LeaseGrantRequest { TTL = (long)IRecipes.TimeToLive.TotalSeconds })).ID;
}

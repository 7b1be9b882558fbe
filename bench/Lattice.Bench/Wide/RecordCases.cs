using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;
using Lattice.Client;
using static System.Text.Encoding;
using static Lattice.Bench.Wide.WideCase;

namespace Lattice.Bench.Wide;

/// <summary>Records through the client, HTTP, etcd's API and the command line.</summary>
internal sealed class RecordCases(LatticePeer nodes, ILatticeClient client, HttpClient http, EtcdStoreClient etcd)
{
    private static readonly string Value = new('v', 300);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    public WideCase[] All => [.. OfClient, .. OfHttp, .. OfEtcd, .. OfCommands];

    private WideCase[] OfClient =>
        [
            Of("client", "put N bytes", 7000, (key, n) => client.PutAsync(key, new string('v', n))),
            After(PutBytesAsync, "client", "get N bytes", 7000, (key, _) => client.GetAsync(key)),
            After(PutBytesAsync, "client", "renew the expiry of N bytes", 7000, (key, _) => client.ExpireAsync(key, Hour)),
            Of("client", "transaction of N puts", 12, PutTogetherAsync),
            After(FillAsync, "client", "get N keys", 70, (prefix, n) =>
                client.GetManyAsync(Enumerable.Range(0, n).Select(i => KeyOf(prefix, i)))
            ),
            After(FillAsync, "client", "scan N records", 3000, (prefix, _) => client.ScanPrefixAsync(prefix).CountAsync().AsTask()),
            After(FillAsync, "client", "first 20 of N", 3000, (prefix, _) => client.ScanPrefixAsync(prefix).Take(20).CountAsync().AsTask()),
            After(FillWithBytesAsync, "client", "count 200 records of N bytes", 9000, (prefix, _) => CountAsync(prefix)),
            After(FillAndDeleteAsync, "client", "first record behind N deleted ones", 4000, (prefix, _) => client.ScanPageAsync(prefix, 1)),
            Of("client", "grant a lease, add N records, revoke it", 3, UseLeaseAsync),
            After(FillAsync, "client", "open a watch on N records, until a put arrives", 700, (prefix, _) => WatchPutAsync(prefix)),
            After(FillAsync, "client", "lock and unlock beside N records", 700, (name, _) => LockAsync(name)),
        ];

    private WideCase[] OfHttp =>
        [
            Of("HTTP", "put N bytes", 7000, (key, n) => SendAsync(http.PutAsync($"v1/records/{key}", new ByteArrayContent(new byte[n])))),
            After(PutBytesAsync, "HTTP", "get N bytes", 7000, (key, _) => http.GetByteArrayAsync($"v1/records/{key}")),
            After(FillAsync, "HTTP", "first 20 of N", 3000, (prefix, _) =>
                http.GetFromJsonAsync<object>($"v1/records?prefix={prefix}&limit=20")
            ),
        ];

    private WideCase[] OfEtcd =>
        [
            Of("etcd", "put N bytes", 7000, (key, n) => etcd.WriteAsync(UTF8.GetBytes(key), new byte[n], default)),
            Of("etcd", "transaction of N puts", 12, (prefix, n) => etcd.WriteAsync(PairsOf(prefix, 0, n), default)),
            After(FillEtcdAsync, "etcd", "first 20 of N", 3000, (prefix, _) => etcd.ScanAsync(UTF8.GetBytes($"{prefix}/"), 20, default)),
        ];

    private WideCase[] OfCommands =>
        [
            After(PutBytesAsync, "command", "get N bytes", 7000, (key, _) => nodes.RunAsync(["get", key], default)),
            After(FillAsync, "command", "count N records", 3000, (prefix, _) => nodes.RunAsync(["count", prefix], default)),
            After(FillAsync, "command", "export N records", 3000, (prefix, _) => nodes.RunAsync(["scan", prefix, "--json"], default)),
        ];

    private static string KeyOf(string prefix, int number) => $"{prefix}/{number:D7}";

    private static IEnumerable<(byte[], byte[])> PairsOf(string prefix, int first, int count) =>
        Enumerable.Range(first, count).Select(i => (UTF8.GetBytes(KeyOf(prefix, i)), UTF8.GetBytes(Value)));

    private static async Task SendAsync(Task<HttpResponseMessage> request) => (await request).EnsureSuccessStatusCode().Dispose();

    private Task PutBytesAsync(string key, int bytes) => client.PutAsync(key, new string('v', bytes));

    private Task FillAsync(string prefix, int count) => RepeatAsync(count, i => client.PutAsync(KeyOf(prefix, i), Value));

    private Task FillWithBytesAsync(string prefix, int bytes) => RepeatAsync(200, i => PutBytesAsync(KeyOf(prefix, i), bytes));

    private Task FillEtcdAsync(string prefix, int count) =>
        RepeatAsync(count / 100, i => etcd.WriteAsync(PairsOf(prefix, 100 * i, 100), default));

    private async Task FillAndDeleteAsync(string prefix, int count)
    {
        await FillAsync(prefix, count + 1);
        await RepeatAsync(count, i => client.DeleteAsync(KeyOf(prefix, i)));
    }

    private Task PutTogetherAsync(string prefix, int count) =>
        Enumerable.Range(0, count).Aggregate(client.Transaction(), (all, i) => all.Put(KeyOf(prefix, i), Value)).CommitAsync();

    private async Task CountAsync(string prefix)
    {
        var range = KeyRange.Prefix(prefix);
        await client.ScanAsync(range.From, range.To, keysOnly: true).CountAsync();
    }

    private async Task UseLeaseAsync(string prefix, int count)
    {
        ulong lease = await client.GrantLeaseAsync(Hour);
        await Enumerable
            .Range(0, count)
            .Aggregate(client.Transaction(), (all, i) => all.PutWithLease(KeyOf(prefix, i), Value, lease))
            .CommitAsync();
        await client.RevokeLeaseAsync(lease);
    }

    private async Task WatchPutAsync(string prefix)
    {
        var range = KeyRange.Prefix(prefix);
        WatchToken start = await client.GetWatchTokenAsync(range);
        await Task.WhenAll(client.WatchAsync(range, start).FirstAsync().AsTask(), client.PutAsync(KeyOf(prefix, 0), Value));
    }

    private async Task LockAsync(string name) => await (await client.LockAsync(name)).DisposeAsync();
}

using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.NodeSimulation.Nodes;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>A write that a site has acknowledged.</summary>
/// <param name="Key">Its own key. A transfer has a receipt.</param>
/// <param name="SentMs">The earliest time that a clock of the site showed when it was sent.</param>
/// <param name="AcknowledgedMs">The latest time that one showed at the answer.</param>
/// <param name="SentAt">The time of the simulator when it was sent.</param>
internal sealed record Acknowledged(string Key, Region Site, ulong SentMs, ulong AcknowledgedMs, long SentAt);

/// <summary>
/// Transfers over all groups, plain writes and etcd's keys. Each site has a client of its own, which cannot tell histories apart, and
/// writes whenever the site lets it.
/// </summary>
internal sealed class Ledger(IReadOnlyList<Region> sites, SeededRandom random)
{
    public const string Note = "note/";

    private const int Accounts = 8;
    private const string Receipt = "receipt/";
    private const string OfEtcd = "etcd/";

    private readonly Dictionary<Region, LatticeClient> _clients = sites.ToDictionary(
        site => site,
        site => ClientConnection.CreateClient(site.Silos, token: null, random.Fork(), timeoutSeconds: 3)
    );

    private int _writes;

    /// <summary>The writes that the present primary has to have, and those of former ones that are not judged yet.</summary>
    public List<Acknowledged> Writes { get; } = [];

    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(sites.SelectMany(site => new[] { RunAsync(site, stop), RunAsync(site, stop) }));

    /// <summary>Returns the keys of a site while no client writes, after a check that every transfer is there as a whole.</summary>
    public async Task<HashSet<string>> ReadAsync(Region site)
    {
        while (site.Silos.Running.SelectMany(node => node.Host.Core.Replicas).Any(r => r.Loop.State.SystemRecords.HasTransactions))
        {
            await site.Cluster.DelayAsync(200);
        }

        LatticeClient client = _clients[site];
        Dictionary<string, string> records = await site.Cluster.RetryAsync(async () =>
            await client.ScanAsync().ToDictionaryAsync(found => Encoding.UTF8.GetString(found.Key.Span), found => found.Record.Text)
        );
        int[] transfers = [.. Enumerable.Range(1, _writes).Where(number => records.ContainsKey($"{Receipt}{number}"))];
        foreach (int account in Enumerable.Range(0, Accounts))
        {
            long expected = transfers.Count(n => PartiesOf(n).To == account) - transfers.Count(n => PartiesOf(n).From == account);
            if (
                long.Parse(records.GetValueOrDefault(KeyOf(account), "0"), CultureInfo.InvariantCulture) is var balance
                && balance != expected
            )
            {
                throw new SimulationFailure(
                    $"A transfer is there in part: account {account} has {balance}, and its receipts say {expected}."
                );
            }
        }

        HashSet<string> keys = [.. records.Keys];
        foreach (string key in Writes.Select(write => write.Key).Where(key => key.StartsWith(OfEtcd, StringComparison.Ordinal)))
        {
            _ = await site.Cluster.RetryAsync(() => client.Etcd.GetAsync(key)) is not null && keys.Add(key);
        }

        return keys;
    }

    private static string KeyOf(int account) => $"account/{account}";

    private static (int From, int To) PartiesOf(int transfer) =>
        (transfer % Accounts, (transfer + 1 + (transfer / Accounts % (Accounts - 1))) % Accounts);

    private static Task<CommandResult> TransferAsync(LatticeClient client, int number, string receipt) =>
        client.ExecuteAsync(
            new Command(
                [],
                [
                    Operation.Increment(LibraryTypes.Bytes(KeyOf(PartiesOf(number).From)), -1),
                    Operation.Increment(LibraryTypes.Bytes(KeyOf(PartiesOf(number).To))),
                    Operation.Put(LibraryTypes.Bytes(receipt), LibraryTypes.Bytes("paid")),
                ]
            )
        );

    private async Task RunAsync(Region site, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (site.Silos.Running.Any())
            {
                await TryWriteAsync(site, ++_writes);
            }

            await site.Cluster.DelayAsync(1 + random.Exponential(200));
        }
    }

    private async Task TryWriteAsync(Region site, int number)
    {
        (ulong sentMs, long sentAt, LatticeClient client) = (site.EarliestMs, site.Cluster.Clock.Now, _clients[site]);
        string kind = random.Pick([Receipt, Receipt, Receipt, Note, Note, Note, OfEtcd]);
        string key = $"{kind}{number}";
        try
        {
            await (
                kind switch
                {
                    Receipt => TransferAsync(client, number, key),
                    Note => client.PutAsync(key, "text"),
                    _ => (Task)client.Etcd.PutAsync(key, LibraryTypes.Bytes("text")),
                }
            );
            Writes.Add(new Acknowledged(key, site, sentMs, site.LatestMs, sentAt));
            site.Cluster.Trace.Line(0, $"site {site.Name} acknowledges {key}");
        }
        catch (LatticeException e) when (ClusterTasks.IsExpected(e))
        {
            site.Cluster.Coverage.Count("standby: failed writes");
        }
    }
}

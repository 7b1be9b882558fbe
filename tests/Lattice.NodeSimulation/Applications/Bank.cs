using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.NodeSimulation.Nodes;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Applications;

/// <summary>
/// Transfers between accounts on all groups, each with a receipt, and a counter in etcd's keys. The client stays the same over restores.
/// </summary>
internal sealed class Bank(Silos silos, SeededRandom random)
{
    private const int Accounts = 8;
    private const string Counter = "counter";

    private readonly SimulatedCluster _cluster = silos.Cluster;
    private readonly LatticeClient _client = ClientConnection.CreateClient(silos, SimulatedTokens.Bank, random.Fork(), timeoutSeconds: 4);
    private readonly LatticeClient _auditor = ClientConnection.CreateClient(
        silos,
        SimulatedTokens.Operator,
        random.Fork(),
        timeoutSeconds: 4
    );
    private readonly List<int> _rejected = [];
    private readonly long _pauseMs = random.Pick([30, 150]);
    private readonly List<(DateTimeOffset At, Period Then)> _history = [(default, new Period(Contents.None, Contents.None))];
    private int _transfers;
    private long _etcdRevision;

    public Contents Acknowledged
    {
        get => _history[^1].Then.Acknowledged;
        private set => _history.Add((_cluster.Clock.GetUtcNow(), new Period(value, Sent)));
    }

    public Contents Sent
    {
        get => _history[^1].Then.Sent;
        private set => _history.Add((_cluster.Clock.GetUtcNow(), new Period(Acknowledged, value)));
    }

    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(((Func<Task>[])[TransferAsync, TransferAsync, CountAsync, CountAsync]).Select(step => RepeatAsync(step, stop)));

    /// <summary>Reads everything while no application runs, and checks that every transfer is there as a whole or not at all.</summary>
    public async Task<Contents> ReadAsync()
    {
        while (silos.Running.SelectMany(node => node.Host.Core.Replicas).Any(r => r.Loop.State.SystemRecords.HasTransactions))
        {
            await _cluster.DelayAsync(200);
        }

        Dictionary<string, string> records = await _cluster.RetryAsync(async () =>
            await _auditor.ScanAsync().ToDictionaryAsync(found => Encoding.UTF8.GetString(found.Key.Span), found => found.Record.Text)
        );
        return new Contents([.. TransfersIn(records)], Number((await _cluster.RetryAsync(() => _auditor.Etcd.GetAsync(Counter)))?.Text));
    }

    /// <summary>Returns a period of the present history.</summary>
    public Period PeriodOf(DateTimeOffset from, DateTimeOffset to) =>
        new(_history.FindLast(step => step.At <= from).Then.Acknowledged, _history.FindLast(step => step.At <= to).Then.Sent);

    /// <summary>Returns the transfers in all records, after a check that each is there as a whole.</summary>
    public int[] TransfersIn(Dictionary<string, string> records)
    {
        int[] transfers = [.. Enumerable.Range(1, _transfers).Where(number => records.ContainsKey(ReceiptOf(number)))];
        if (transfers.Intersect(_rejected).ToArray() is [var executed, ..])
        {
            throw new SimulationFailure($"Transfer {executed} was executed, although a quota rejected it.");
        }

        foreach (int account in Enumerable.Range(0, Accounts))
        {
            long expected = transfers.Count(n => PartiesOf(n).To == account) - transfers.Count(n => PartiesOf(n).From == account);
            if (Number(records.GetValueOrDefault(KeyOf(account))) is var balance && balance != expected)
            {
                throw new SimulationFailure(
                    $"A transfer is there in part: account {account} has {balance}, and its receipts say {expected}."
                );
            }
        }

        return transfers;
    }

    /// <summary>Begins a new history after a restore.</summary>
    public void ContinueFrom(Contents contents)
    {
        _history.Clear();
        _history.Add((default, new Period(contents, contents)));

        // A key space that had never been written begins again.
        _etcdRevision = contents.Count == 0 ? 0 : _etcdRevision;
    }

    private static string KeyOf(int account) => $"account/{account}";

    private static string ReceiptOf(int transfer) => $"receipt/{transfer}";

    private static (int From, int To) PartiesOf(int transfer) =>
        (transfer % Accounts, (transfer + 1 + (transfer / Accounts % (Accounts - 1))) % Accounts);

    private static long Number(string? text) => long.Parse(text ?? "0", CultureInfo.InvariantCulture);

    private async Task RepeatAsync(Func<Task> step, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await step();
            }
            catch (LatticeException e) when (e is LatticeQuotaException || ClusterTasks.IsExpected(e))
            {
                _cluster.Coverage.Count($"applications: {e.GetType().Name}");
            }

            await _cluster.DelayAsync(1 + random.Exponential(_pauseMs));
        }
    }

    private async Task TransferAsync()
    {
        int number = ++_transfers;
        (int from, int to) = PartiesOf(number);
        Sent = Sent with { Transfers = Sent.Transfers.Add(number) };
        Operation[] operations =
        [
            Operation.Increment(LibraryTypes.Bytes(KeyOf(from)), -1),
            Operation.Increment(LibraryTypes.Bytes(KeyOf(to))),
            Operation.Put(LibraryTypes.Bytes(ReceiptOf(number)), LibraryTypes.Bytes("paid")),
        ];
        try
        {
            await _client.ExecuteAsync(new Command([], operations));
        }
        catch (LatticeQuotaException)
        {
            _rejected.Add(number);
            throw;
        }

        Acknowledged = Acknowledged with { Transfers = Acknowledged.Transfers.Add(number) };
        _cluster.Coverage.Count("applications: transfers");
    }

    private async Task CountAsync()
    {
        (long before, long revisionBefore) = (Acknowledged.Count, _etcdRevision);
        EtcdRecord? record = await _client.Etcd.GetAsync(Counter);
        long count = Number(record?.Text);
        if (count < before || count > Sent.Count)
        {
            throw new SimulationFailure($"etcd's counter is {count}, although {before} was acknowledged and {Sent.Count} sent.");
        }

        _etcdRevision = Math.Max(_etcdRevision, record?.ModRevision ?? 0);
        Acknowledged = Acknowledged with { Count = Math.Max(Acknowledged.Count, count) };
        Sent = Sent with { Count = Math.Max(Sent.Count, count + 1) };
        if (await _client.Etcd.CompareAndSetAsync(Counter, record?.ModRevision ?? 0, LibraryTypes.Bytes($"{count + 1}")))
        {
            Acknowledged = Acknowledged with { Count = Math.Max(Acknowledged.Count, count + 1) };
            _cluster.Coverage.Count("applications: etcd writes");
            long revision = await _client.Etcd.PutAsync("other", LibraryTypes.Bytes("x"));
            if (revision <= revisionBefore)
            {
                throw new SimulationFailure($"etcd's revision went back from {revisionBefore} to {revision}.");
            }
        }
    }
}

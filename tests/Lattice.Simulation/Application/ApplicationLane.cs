using System.Globalization;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;
using static Lattice.Simulation.Library.LibraryTypes;

namespace Lattice.Simulation.Application;

/// <summary>A process that runs transactions over slots, counters and leases. Now and then it dies in the middle of one.</summary>
internal sealed class ApplicationLane(Applications all, SimulatedCluster cluster, SeededRandom random)
{
    private readonly Dictionary<string, ulong> _revisions = new(StringComparer.Ordinal);
    private LatticeClient? _client;
    private SimulatedGatewayPool? _pool;

    public static long NumberOf(LatticeRecord? record) => long.Parse(record?.Text ?? "0", CultureInfo.InvariantCulture);

    public Task StepAsync()
    {
        if (_pool is null or { IsCut: true })
        {
            var pool = new SimulatedGatewayPool(cluster, random.Fork());
            _pool = pool;
            _client = _pool.CreateClient(options =>
                (options.RequestTimeout, options.AttemptTimeout) = (TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(0.3))
            );
        }

        if (random.Chance(0.02))
        {
            _pool.CutAfter(random.Between(1, 6));
        }

        string[] keys = [.. Applications.Registers.OrderBy(_ => random.Next()).Take(random.Between(1, 3))];
        return random.Next(15) switch
        {
            0 => GetAsync(keys[0]),
            1 => ExecuteAsync(_ => new Command([], [.. keys.Select(key => Operation.Get(Bytes(key)))])),
            2 => TransferAsync(),
            3 => UseLeaseAsync(),
            4 => ExecuteAsync(value => new Command([], [.. keys.Select(key => Expiring(Bytes(key + "-ttl"), value))])),
            5 => ExecuteAsync(value => new Command([.. keys.Select(IsAsSeen)], [Operation.Put(Bytes(keys[0]), value)])),
            6 => ExecuteAsync(value => new Command([.. keys.Skip(1).Select(IsAsSeen)], [Operation.Put(Bytes(keys[0]), value)])),
            7 => OrderTogetherAsync(keys),
            8 or 9 => ChangeIndexAsync(),
            10 => LookUpAsync(),
            _ => ExecuteAsync(value => new Command(
                [],
                [.. keys.Select(key => random.Chance(0.5) ? Operation.Get(Bytes(key)) : Operation.Put(Bytes(key), value))]
            )),
        };
    }

    private Operation Expiring(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        random.Next(4) switch
        {
            0 => Operation.Delete(key),
            1 => Operation.Expire(key, TimeSpan.FromMilliseconds(random.Between(1, 1_000))),
            _ => Operation.Put(key, value, TimeSpan.FromMilliseconds(random.Between(1, 1_000))),
        };

    private Condition IsAsSeen(string key) =>
        _revisions.GetValueOrDefault(key) is > 0 and var revision
            ? Condition.HasRevision(Bytes(key), revision)
            : Condition.IsAbsent(Bytes(key));

    private async Task GetAsync(string key)
    {
        Attempt attempt = all.Begin(_ => new Command([], [Operation.Get(Bytes(key))]));
        LatticeRecord? record = random.Chance(0.5)
            ? await _client!.GetAsync(key)
            : (await _client!.ScanAsync(Bytes(key), Bytes(key + " ")).FirstOrDefaultAsync())?.Record;
        (attempt.Result, attempt.Returned) = (
            new CommandResult(CommandStatus.Done, 0, [record], [], RefusalReason.None, ""),
            cluster.Clock.Now
        );
    }

    private async Task<CommandResult> ExecuteAsync(Func<ReadOnlyMemory<byte>, Command> create)
    {
        Attempt attempt = all.Begin(create);
        try
        {
            attempt.Result = await _client!.ExecuteAsync(attempt.Command);
        }
        catch (LatticeException e) when (e is not LatticeTimeoutException)
        {
            attempt.Returned = cluster.Clock.Now;
            throw;
        }

        attempt.Returned = cluster.Clock.Now;
        bool isSpread = attempt.Command.Keys.DistinctBy(key => cluster.Catalog.GroupOf(SlotHash.SlotOf(key.Span))).Skip(1).Any();
        cluster.Coverage.Count($"transactions: {(isSpread ? "over groups" : "in one group")}, {attempt.Result.Status}");
        foreach ((string key, ulong revision) in attempt.Seen)
        {
            _revisions[key] = revision;
        }

        return attempt.Result;
    }

    /// <summary>Concurrent transactions of one client share a ticket. Their common key becomes hot, so its group decides.</summary>
    private Task<CommandResult[]> OrderTogetherAsync(string[] keys) =>
        Task.WhenAll(
            keys.Select(key =>
                ExecuteAsync(value => new Command([], [Operation.Put(Bytes(key), value), Operation.Put(Bytes(Applications.Total), value)]))
            )
        );

    /// <summary>Moves one unit between two counters, and leaves a receipt by which the transfers can be counted.</summary>
    private async Task TransferAsync()
    {
        CommandResult result = await ExecuteAsync(value => new Command(
            [],
            [
                Operation.Increment(Bytes(Applications.Credit)),
                Operation.Increment(Bytes(Applications.Debit), -1),
                Operation.Put(Bytes(Applications.Receipt), value),
            ]
        ));
        if (NumberOf(result.Records[0]) + NumberOf(result.Records[1]) != 0)
        {
            throw new SimulationFailure($"A transfer found the counters {result.Records[0]?.Text} and {result.Records[1]?.Text}.");
        }
    }

    /// <summary>Adds 1 to an entry of one tag, and to a counter in another slot. That counter numbers these transactions.</summary>
    private async Task ChangeIndexAsync()
    {
        string entry = $"{Applications.Index}{random.Next(4)}";
        CommandResult result = await ExecuteAsync(_ => new Command(
            [],
            [Operation.Increment(Bytes(entry)), Operation.Increment(Bytes(Applications.Prefix + "changes"))]
        ));
        all.Pages.AddChange(NumberOf(result.Records[1]) + 1, entry, NumberOf(result.Records[0]) + 1);
    }

    private async Task LookUpAsync()
    {
        long acknowledged = all.Pages.LastChange;
        all.Pages.AddPage(
            await _client!.ScanPrefixAsync(Applications.Index).ToDictionaryAsync(found => found.KeyText, found => NumberOf(found.Record)),
            acknowledged
        );
        cluster.Coverage.Count("transactions: pages of one tag");
    }

    private async Task UseLeaseAsync()
    {
        var timeToLive = TimeSpan.FromMilliseconds(random.Pick([200, 2_000]));
        ulong lease = await _client!.GrantLeaseAsync(timeToLive);
        string[] keys = [.. "abc".Select(name => $"{Applications.Leased}{lease:x}{name}")];
        await ExecuteAsync(value => new Command([], [.. keys.Select(key => Operation.PutWithLease(Bytes(key), value, lease))]));
        bool isThere = await _client.GetAsync(keys[0]) is not null;
        if (await _client.RenewLeaseAsync(lease, timeToLive))
        {
            all.Leases.Add(isThere ? keys : throw new SimulationFailure($"{keys[0]} was deleted before its lease ended."));
        }

        if (random.Chance(0.5) && await _client.RevokeLeaseAsync(lease) && await _client.GetAsync(keys[1]) is not null)
        {
            throw new SimulationFailure($"{keys[1]} exists after its lease was revoked.");
        }
    }
}

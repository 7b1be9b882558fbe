using System.Globalization;
using System.Text;
using Lattice.Cli.Export;
using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Cli.Tests;

/// <summary><c>lattice scan --json</c> on a cluster with two groups.</summary>
[Full(Part.Commands)]
public sealed class ExportTests : IAsyncLifetime
{
    private const int Accounts = 3000;

    private TokenCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await TokenCluster.StartAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task An_export_has_whole_transactions_while_they_go_on()
    {
        LatticeClient writer = _cluster.Operator;
        await Task.WhenAll(Enumerable.Range(0, Accounts).Select(i => writer.PutAsync($"bank/{i}", "100")));
        await writer.PutAsync("bank/cheque/0", "7");
        await using LatticeClient reader = await _cluster.ConnectAsync(await _cluster.CreateAsync("reader", "read:bank/"));
        using var ended = new CancellationTokenSource();
        Task load = Task.WhenAll([PassChequeAsync(), .. Enumerable.Range(0, 16).Select(TransferAsync)]);

        int?[] limits = [null, Accounts, Accounts + 1, 10 * Accounts];
        var sums = new List<long>();
        while (sums.Count < 40)
        {
            int? limit = limits[sums.Count % limits.Length];
            List<ExportedRecord> records = await ExportAsync(reader, "bank/", limit);
            int omittedCheque = limit == Accounts ? 7 : 0;
            sums.Add(omittedCheque + records.Sum(record => long.Parse(record.Found.Record.Text, CultureInfo.InvariantCulture)));
        }

        await ended.CancelAsync();
        await load;
        Assert.Equal([(Accounts * 100) + 7], sums.Distinct());

        async Task TransferAsync(int seed)
        {
            for (var random = new Random(seed); !ended.IsCancellationRequested; )
            {
                (int from, int distance, int amount) = (random.Next(Accounts), random.Next(1, Accounts), random.Next(1, 1000));
                string to = $"bank/{(from + distance) % Accounts}";
                await writer.Transaction().Increment($"bank/{from}", -amount).Increment(to, amount).CommitAsync();
            }
        }

        async Task PassChequeAsync()
        {
            for (int turn = 0; !ended.IsCancellationRequested; turn++)
            {
                await writer.Transaction().Delete($"bank/cheque/{turn % 5}").Put($"bank/cheque/{(turn + 1) % 5}", "7").CommitAsync();
            }
        }
    }

    [Fact]
    public async Task An_export_has_the_expiry_that_a_transaction_has_set_with_a_value()
    {
        LatticeClient writer = _cluster.Operator;
        await Task.WhenAll(Enumerable.Range(0, Accounts).Select(i => writer.PutAsync($"seat/{i}", "")));
        string[] seats = ["seat/0", "seat/1", "seat/2", "seat/3"];
        await HoldAsync(days: 1);
        using var ended = new CancellationTokenSource();
        Task load = ProlongAsync();

        var differences = new List<double>();
        while (differences.Count < 20 * seats.Length)
        {
            var records = (await ExportAsync(writer, "seat/")).ToDictionary(record => record.Found.KeyText, record => record.Found.Record);
            int days = int.Parse(records["seat/days"].Text, CultureInfo.InvariantCulture);
            differences.AddRange(
                seats.Select(seat => Math.Round((records[seat].ExpiresAt!.Value - DateTimeOffset.UtcNow).TotalDays) - days)
            );
        }

        await ended.CancelAsync();
        await load;
        Assert.Equal([0], differences.Distinct());

        async Task ProlongAsync()
        {
            for (int turn = 0; !ended.IsCancellationRequested; turn++)
            {
                await HoldAsync(days: 1 + (turn % 10_000));
            }
        }

        Task HoldAsync(int days) =>
            seats
                .Aggregate(writer.Transaction().Put("seat/days", $"{days}"), (hold, seat) => hold.Expire(seat, TimeSpan.FromDays(days)))
                .CommitAsync();
    }

    [Fact]
    public async Task A_token_with_grants_learns_the_leases_of_its_keys_and_no_other_keys()
    {
        LatticeClient owner = _cluster.Operator;
        ulong lease = await owner.GrantLeaseAsync(TimeSpan.FromHours(1));

        // The hidden keys fill more than a page before and after the readable ones.
        string[] hidden = [.. Enumerable.Range(0, 2500).SelectMany(i => new[] { $"a/{i}", $"z/{i}" })];
        foreach (string[] keys in hidden.Append("shop/leased").Append("shop/detached").Chunk(25))
        {
            await owner.ExecuteAsync(
                new Command([], [.. keys.Select(key => Operation.PutWithLease(Encoding.UTF8.GetBytes(key), default, lease))])
            );
        }

        await owner.PutAsync("shop/detached", "");
        await using LatticeClient reader = await _cluster.ConnectAsync(await _cluster.CreateAsync("reader", "read:shop/"));
        byte[] first = SystemKeys.Start(SystemKind.Attachment);

        List<ExportedRecord> records = await ExportAsync(reader, "shop/");

        Assert.Equal([("shop/detached", 0UL), ("shop/leased", lease)], records.Select(record => (record.Found.KeyText, record.Lease)));
        Assert.Equal(["shop/detached", "shop/leased"], await ListAttachedAsync(first));
        LatticeAccessException probe = await Assert.ThrowsAsync<LatticeAccessException>(() =>
            ListAttachedAsync(SystemKeys.Attachment(lease, "a/1"u8))
        );
        Assert.Equal(AccessRefusal.OutsideGrant, probe.Refusal);

        async Task<List<string>> ListAttachedAsync(byte[] from) =>
            await reader
                .ScanAsync(from, SystemKeys.After(first), keysOnly: true)
                .Select(found => Encoding.UTF8.GetString(SystemKeys.AttachedKey(found.Key.Span)))
                .ToListAsync();
    }

    [Fact]
    public async Task An_export_needs_no_free_space_on_the_nodes()
    {
        await Task.WhenAll(Enumerable.Range(0, 10).Select(i => _cluster.Operator.PutAsync($"shop/{i}", "1")));
        await _cluster.Nodes.RestartAsync(isDiskFull: true);

        Assert.Equal(10, (await ExportAsync(_cluster.Operator, "shop/")).Count);
    }

    private static async Task<List<ExportedRecord>> ExportAsync(LatticeClient client, string prefix, int? limit = null)
    {
        using var table = new ExportTable();
        var export = new RangeExport(client, KeyRange.Prefix(prefix), table);
        await (limit is { } count ? export.ReadFirstAsync(count, default) : export.ReadAsync(default));
        return [.. table.Read().Take(limit ?? int.MaxValue)];
    }
}

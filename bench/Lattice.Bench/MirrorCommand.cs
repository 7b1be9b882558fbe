using System.Diagnostics;
using System.Text;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.GrainStorage;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Client;
using Lattice.Grains.Requests;
using Npgsql;
using Command = System.CommandLine.Command;

namespace Lattice.Bench;

/// <summary><c>mirror</c>: measures the first copy of a mirror, its lag, and its return after an absence.</summary>
internal sealed class MirrorCommand(LatticePeer peer, LatticeClient client, NpgsqlDataSource database, CancellationToken cancellation)
{
    private const int WritesPerSecond = 5000;
    private const int ChangedWhileAway = 1000;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    public static Command Create()
    {
        var states = BenchOptions.Positive("--states", "Number of the grain states", 1_000_000);
        var seconds = BenchOptions.Positive("--seconds", "Seconds of writes", 30);
        var binary = BenchOptions.Binary();
        var command = new Command("mirror", "Measures a mirror in PostgreSQL: its copy beside an export, and its lag.")
        {
            states,
            seconds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true);
                await using var peer = new LatticePeer(Path.Combine(folder.Path, "lattice"), setup);
                await peer.StartAsync(cancellation);
                using var server = new PostgreSqlServer(Path.Combine(folder.Path, "mirror", "postgresql"), LocalProcesses.FreePorts(1)[0]);
                await using NpgsqlDataSource database = NpgsqlDataSource.Create(server.Connection);
                string gateways = string.Join(',', peer.GatewayPorts.Select(port => $"127.0.0.1:{port}"));
                await using LatticeClient client = await LatticeClient.ConnectAsync(gateways, cancellation);
                var run = new MirrorCommand(peer, client, database, cancellation);
                Console.Write(await run.MeasureAsync(parsed.GetValue(states), parsed.GetValue(seconds)));
            }
        );
        return command;
    }

    private async Task<Table> MeasureAsync(int states, int seconds)
    {
        var writers = new ParallelOptions { MaxDegreeOfParallelism = 512, CancellationToken = cancellation };
        await Parallel.ForAsync(0, states, writers, async (grain, _) => await WriteAsync("order", grain));
        TimeSpan export = await ExportAsync();

        long began = Stopwatch.GetTimestamp();
        (TimeSpan copy, long peakBytes, TimeSpan[] lags) = await WithMirrorAsync(async mirror =>
        {
            await ReadCopiedAsync(mirror);
            mirror.Refresh();
            return (Stopwatch.GetElapsedTime(began), mirror.PeakWorkingSet64, await MeasureLagsAsync(states, seconds));
        });

        // Without a position, it compares all revisions, as after an absence beyond the kept changes.
        await Parallel.ForAsync(0, ChangedWhileAway, writers, async (grain, _) => await WriteAsync("order", grain));
        await using NpgsqlCommand forget = database.CreateCommand("update shop.mirror_status set position = null");
        await forget.ExecuteNonQueryAsync(cancellation);
        string rewritten = await WithMirrorAsync(ReadCopiedAsync);

        var table = new Table(0, "states", "export, s", "copy, s", "of the export", "MiB", "lag p50 / p99, s", "rows after 1,000 writes");
        table.Add(
            $"{states:N0}",
            $"{export.TotalSeconds:0.0}",
            $"{copy.TotalSeconds:0.0}",
            $"{copy / export:0.0} ×",
            $"{peakBytes >> 20}",
            $"{lags[lags.Length / 2].TotalSeconds:0.00} / {lags[lags.Length * 99 / 100].TotalSeconds:0.00}",
            rewritten
        );
        return table;
    }

    /// <summary>Writes a record as the grain storage does.</summary>
    private Task<CommandResult> WriteAsync(string type, int grain)
    {
        string id = Random.Shared.GetHexString(16, lowercase: true);
        string state = $$"""{"$id":"1","Customer":"customer-{{grain}}","Items":{"$id":"2","$values":["tea","honey"]},"Code":"{{id}}"}""";
        byte[] key = Encoding.UTF8.GetBytes($"shop/state/{type}/{type}/{grain}");
        Operation put = Operation.Put(key, Encoding.UTF8.GetBytes($"{state}\n1+0 {id}"));
        return client.ExecuteAsync(new([], [put]) { KeepsIndexes = true }, cancellation);
    }

    private async Task<TimeSpan> ExportAsync()
    {
        long began = Stopwatch.GetTimestamp();
        using Process export = peer.Command("scan", "shop/", "--json");
        await export.StandardOutput.BaseStream.CopyToAsync(Stream.Null, cancellation);
        await export.WaitForExitAsync(cancellation);
        return export.ExitCode == 0 ? Stopwatch.GetElapsedTime(began) : throw new InvalidOperationException("The export has failed.");
    }

    private async Task<T> WithMirrorAsync<T>(Func<Process, Task<T>> use)
    {
        using Process mirror = peer.Command("mirror", "run", "shop", "--to", database.ConnectionString);
        try
        {
            return await use(mirror);
        }
        finally
        {
            mirror.Kill();
        }
    }

    /// <summary>Waits for the end of a copy, and returns the number of the rows that it has written.</summary>
    private async Task<string> ReadCopiedAsync(Process mirror)
    {
        while (await mirror.StandardError.ReadLineAsync(cancellation) is { } line)
        {
            if (line.Contains("The tables are complete", StringComparison.Ordinal))
            {
                return line.Split(' ')[^1].TrimEnd('.');
            }
        }

        throw new InvalidOperationException("The mirror has ended.");
    }

    /// <summary>Returns, in ascending order, the times from the acknowledgement of a probe until a query finds it.</summary>
    private async Task<TimeSpan[]> MeasureLagsAsync(int states, int seconds)
    {
        Task load = LoadAsync(states, seconds);
        List<long> acknowledged = [];
        List<TimeSpan> lags = [];
        await using NpgsqlCommand count = database.CreateCommand("select count(*) from shop.probe");
        await WriteAsync("probe", -1);
        await Patience.UntilAsync("The first probe", async () => await HasProbeTableAsync() ? "" : null, cancellation);
        while (!load.IsCompleted || lags.Count < acknowledged.Count)
        {
            if (!load.IsCompleted)
            {
                await WriteAsync("probe", acknowledged.Count);
                acknowledged.Add(Stopwatch.GetTimestamp());
            }

            await Task.Delay(2 * Tick, cancellation);
            long found = (long)(await count.ExecuteScalarAsync(cancellation))! - 1;
            lags.AddRange(acknowledged[lags.Count..(int)found].Select(at => Stopwatch.GetElapsedTime(at)));
        }

        await load;
        return [.. lags.Order()];
    }

    private async Task<bool> HasProbeTableAsync()
    {
        await using NpgsqlCommand exists = database.CreateCommand("select to_regclass('shop.probe') is not null");
        return await exists.ExecuteScalarAsync(cancellation) is true;
    }

    private async Task LoadAsync(int states, int seconds)
    {
        List<Task> writes = [];
        for (long began = Stopwatch.GetTimestamp(); writes.Count < seconds * WritesPerSecond; await Task.Delay(Tick, cancellation))
        {
            int due = (int)(Stopwatch.GetElapsedTime(began).TotalSeconds * WritesPerSecond) - writes.Count;
            writes.AddRange(Enumerable.Range(0, due).Select(_ => WriteAsync("order", Random.Shared.Next(states))));
        }

        await Task.WhenAll(writes);
    }
}

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Client;

namespace Lattice.Bench.Life;

/// <summary>The steps of a cluster's life, as an operator takes them. Prints a row for each.</summary>
internal sealed class ClusterLife(LatticePeer peer, string backup, double gibibytes, CancellationToken cancellation)
{
    public static readonly int[] Nodes = [1, 2, 3];

    private const int ValueBytes = 2000;
    private const int Fillers = 256;
    private const int ComparedRecords = 1000;

    // Size of state/ at which the space of deleted records counts as returned, as a multiple of the live data.
    private const double ReclaimedShare = 1.5;

    private static readonly TimeSpan LongestStep = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan LongestReclaim = TimeSpan.FromMinutes(5);

    private readonly int _records = (int)(gibibytes * (1 << 30) / ValueBytes);
    private readonly ConcurrentDictionary<int, int> _running = new(Nodes.ToDictionary(node => node, node => peer.Processes[node].Id));
    private readonly Table _table = new(
        1,
        "step",
        "takes s",
        "errors",
        "slowest request ms",
        "slowest status ms",
        "copies",
        "warnings",
        "directory",
        "MiB"
    );
    private bool _holds = true;

    private long FilledBytes => (long)_records * ValueBytes;

    /// <returns>Whether no step had an error or a needless copy.</returns>
    public async Task<bool> RunAsync(TimeSpan absence)
    {
        await StepAsync("fill", FillAsync);
        foreach (int node in Nodes)
        {
            await StepAsync($"restart node {node}", () => RestartAsync(node));
        }

        await StepAsync("node 3 is absent", () => Task.WhenAll(StopAsync(3), Task.Delay(absence, cancellation)));
        await StepAsync("it returns", () => StartAsync(3));
        await StepAsync("replace node 1", () => ReplaceAsync(1), needsCopy: true);
        await StepAsync("split", SplitAsync);
        await StepAsync("backup", () => LatticeAsync("backup", "2", backup));
        File.Delete(backup);
        await StepAsync("snapshot, idle", () => LatticeAsync("admin", "snapshot", "2"), hasLoad: false);
        await StepAsync("backup, idle", () => LatticeAsync("backup", "2", backup), hasLoad: false);
        await StepAsync("restore all nodes", RestoreAsync, hasLoad: false);
        await CompareAsync(isHalfDeleted: false);
        await StepAsync("delete half", () => LatticeAsync("delete", "--prefix", "fill/0/", "--yes"));
        await StepAsync("its space returns", () => UntilStateIsSmallAsync(ReclaimedShare * FilledBytes / 2, LongestReclaim));
        await CompareAsync(isHalfDeleted: true);
        Console.Write(_table);
        return _holds;
    }

    private static byte[] KeyOf(int record) => Encoding.ASCII.GetBytes($"fill/{record % 2}/{record:D10}");

    private static byte[] ValueOf(int record)
    {
        byte[] value = new byte[ValueBytes];
        new Random(record).NextBytes(value);
        return value;
    }

    private async Task StepAsync(string name, Func<Task> step, bool hasLoad = true, bool needsCopy = false)
    {
        await using LatticeClient? client = hasLoad ? await ConnectAsync() : null;
        var watch = new StepWatch(peer, _running);
        TimeSpan took = await watch.RunAsync(step, client);
        _holds &= watch.Errors == 0 && needsCopy == (watch.Copies > 0);
        string[] row =
        [
            name,
            $"{took.TotalSeconds:0.0}",
            $"{watch.Errors}",
            hasLoad ? $"{watch.SlowestRequest.TotalMilliseconds:N0}" : "",
            hasLoad ? $"{watch.SlowestStatus.TotalMilliseconds:N0}" : "",
            $"{watch.Copies}",
            $"{watch.Warnings}",
            $"{(double)watch.DiskBytes / FilledBytes:0.00} ×",
            $"{watch.MemoryBytes >> 20:N0}",
        ];
        _table.Add(row);
        await Console.Error.WriteLineAsync(string.Join(" | ", row));
    }

    private async Task FillAsync()
    {
        await using LatticeClient client = await ConnectAsync();
        var options = new ParallelOptions { MaxDegreeOfParallelism = Fillers, CancellationToken = cancellation };
        await Parallel.ForAsync(0, _records, options, async (i, token) => await client.PutAsync(KeyOf(i), ValueOf(i), cancellation: token));
    }

    private async Task RestartAsync(int node)
    {
        await StopAsync(node);
        await StartAsync(node);
    }

    private async Task ReplaceAsync(int node)
    {
        await WipeAsync(node);
        await StartAsync(node);
    }

    /// <summary>Ends when the source has freed the space of the records that moved.</summary>
    private async Task SplitAsync()
    {
        await using LatticeClient client = await ConnectAsync();
        if ((await client.Administration.StatusAsync(2000, cancellation)).Placement!.Groups.Count != 1)
        {
            throw new InvalidOperationException("The cluster has split its group by itself.");
        }

        await LatticeAsync("admin", "split", "1");
        await UntilStateIsSmallAsync(1.2 * FilledBytes, LongestStep);
    }

    private async Task RestoreAsync()
    {
        foreach (int node in Nodes)
        {
            await WipeAsync(node);
        }

        await Task.WhenAll(Nodes.Select(node => LatticeAsync("restore", $"{node}", backup, "--force")));
        File.Delete(backup);
        await StartAsync(Nodes);
    }

    private async Task CompareAsync(bool isHalfDeleted)
    {
        await using LatticeClient client = await ConnectAsync();
        foreach (int record in Enumerable.Range(0, ComparedRecords).Select(_ => Random.Shared.Next(_records)))
        {
            byte[] expected = isHalfDeleted && record % 2 == 0 ? [] : ValueOf(record);
            ReadOnlyMemory<byte> found = (await client.GetAsync(KeyOf(record).AsMemory(), cancellation: cancellation))?.Value ?? default;
            if (!found.Span.SequenceEqual(expected))
            {
                throw new InvalidOperationException($"Record {record} has a wrong value.");
            }
        }
    }

    private Task StopAsync(int node)
    {
        _running.TryRemove(node, out _);
        return peer.Processes.TerminateAsync(node);
    }

    private async Task WipeAsync(int node)
    {
        await StopAsync(node);
        Directory.Delete(peer.DataFolder(node), recursive: true);
    }

    /// <summary>Ends when the cluster is healthy. A node counts as running once the status has shown it.</summary>
    private Task StartAsync(params int[] nodes)
    {
        Array.ForEach(nodes, peer.StartNode);
        return UntilAsync("A healthy cluster", LongestStep, async () =>
        {
            if (nodes.FirstOrDefault(node => peer.Processes[node].HasExited) is > 0 and var ended)
            {
                throw new InvalidOperationException($"Node {ended} has ended with exit code {peer.Processes[ended].ExitCode}.");
            }

            if (await peer.StatusAsync(cancellation) is not { } status || !status.TryGetProperty("nodes", out JsonElement all))
            {
                return false;
            }

            foreach (JsonElement shown in all.EnumerateArray().Where(node => node.GetProperty("reachable").GetBoolean()))
            {
                int node = shown.GetProperty("node").GetInt32();
                _running[node] = peer.Processes[node].Id;
            }

            return status.GetProperty("health").GetString() == "Healthy";
        });
    }

    private Task UntilStateIsSmallAsync(double bytes, TimeSpan longest) =>
        UntilAsync("The return of the space", longest, () =>
            Task.FromResult(Nodes.All(node => StepWatch.SizeOf(peer.StateFolder(node)) <= bytes))
        );

    private async Task UntilAsync(string what, TimeSpan longest, Func<Task<bool>> holds)
    {
        var waited = Stopwatch.StartNew();
        while (!await holds())
        {
            if (waited.Elapsed > longest)
            {
                throw new TimeoutException($"{what} took more than {longest.TotalMinutes} minutes.");
            }

            // A command takes processor time from the nodes, so long waits ask less often.
            await Task.Delay(TimeSpan.FromMilliseconds(200) + (waited.Elapsed / 30), cancellation);
        }
    }

    private Task<LatticeClient> ConnectAsync()
    {
        LatticeClientOptions options = LatticeStoreClient.Options(peer.Address);
        options.RequestTimeout = new LatticeClientOptions().RequestTimeout;
        return LatticeClient.ConnectAsync(options, cancellation);
    }

    private Task<string> LatticeAsync(params string[] arguments) => peer.RunAsync(arguments, cancellation);
}

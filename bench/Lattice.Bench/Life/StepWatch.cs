using System.Diagnostics;
using System.Security.Cryptography;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Client;
using Lattice.Grains;

namespace Lattice.Bench.Life;

/// <summary>Puts a light load on a cluster during one step of its life, and notes what its users and operators would see.</summary>
/// <param name="peer">The cluster.</param>
/// <param name="running">Process ids of the nodes that have to answer now.</param>
internal sealed class StepWatch(LatticePeer peer, IReadOnlyDictionary<int, int> running)
{
    private const int StatusTimeoutMs = 2000;
    private const int Keys = 1000;

    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(500);

    private int _errors;
    private int _copies;
    private int _warnings;

    /// <summary>Failed requests, wrong values, and running nodes that the status called unreachable.</summary>
    public int Errors => _errors;

    public int Copies => _copies;

    public int Warnings => _warnings;

    public TimeSpan SlowestRequest { get; private set; }

    public TimeSpan SlowestStatus { get; private set; }

    /// <summary>Largest directory of a node, without its log.</summary>
    public long DiskBytes { get; private set; }

    /// <summary>Largest anonymous memory of a node.</summary>
    public long MemoryBytes { get; private set; }

    /// <summary>Size of the files in a folder of a node. <c>latest.snap</c> is the second name of another one.</summary>
    public static long SizeOf(string folder)
    {
        try
        {
            return new DirectoryInfo(folder)
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Where(file => file.Exists && file.Directory!.Name != "wal" && file.Name != "latest.snap")
                .Sum(file => file.Length);
        }
        catch (DirectoryNotFoundException)
        {
            // The node is being replaced.
            return 0;
        }
    }

    /// <summary>Runs a step, and returns its duration.</summary>
    public async Task<TimeSpan> RunAsync(Func<Task> step, LatticeClient? client)
    {
        peer.Processes.Printed = Count;
        var took = Stopwatch.StartNew();
        var work = Task.Run(async () =>
        {
            await step();
            took.Stop();
        });
        await Task.WhenAll(
            work,
            RepeatAsync(() => Task.Run(MeasureNodes), StatusInterval, work),
            client is null ? work : RepeatAsync(() => WriteAndReadAsync(client), RequestInterval, work),
            client is null ? work : RepeatAsync(() => AskStatusAsync(client), StatusInterval, work)
        );
        return took.Elapsed;
    }

    private static TimeSpan Longer(TimeSpan before, long began) =>
        TimeSpan.FromTicks(Math.Max(before.Ticks, Stopwatch.GetElapsedTime(began).Ticks));

    private async Task RepeatAsync(Func<Task> action, TimeSpan interval, Task until)
    {
        using var timer = new PeriodicTimer(interval);
        do
        {
            try
            {
                await action();
            }
            catch (LatticeException e)
            {
                Fail(e.Message);
            }
        } while (!until.IsCompleted && await timer.WaitForNextTickAsync());
    }

    private async Task WriteAndReadAsync(LatticeClient client)
    {
        (string key, string value) = ($"load/{Random.Shared.Next(Keys)}", RandomNumberGenerator.GetHexString(256));
        long began = Stopwatch.GetTimestamp();
        await client.PutAsync(key, value);
        if ((await client.GetAsync(key))?.Text != value)
        {
            Fail($"{key} does not have the value that was written.");
        }

        SlowestRequest = Longer(SlowestRequest, began);
    }

    private async Task AskStatusAsync(LatticeClient client)
    {
        int[] before = [.. running.Keys];
        long began = Stopwatch.GetTimestamp();
        ClusterStatus status = await client.Administration.StatusAsync(StatusTimeoutMs);
        SlowestStatus = Longer(SlowestStatus, began);
        foreach (int node in before.Intersect(running.Keys).Except(status.Nodes.Where(n => n.Reachable).Select(n => n.Node)))
        {
            Fail($"The status calls the running node {node} unreachable.");
        }
    }

    private void MeasureNodes()
    {
        DiskBytes = Math.Max(DiskBytes, ClusterLife.Nodes.Max(node => SizeOf(peer.DataFolder(node))));
        MemoryBytes = running.Values.Select(LocalProcesses.AnonymousBytes).Append(MemoryBytes).Max();
    }

    private void Count(int node, string line)
    {
        if (line.Contains("installed: this replica was behind", StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _copies);
        }
        else if (line.Split(' ').Intersect(["WARN", "ERROR", "CRITICAL"], StringComparer.Ordinal).Any())
        {
            Interlocked.Increment(ref _warnings);
            Console.Error.WriteLine($"node {node}: {line}");
        }
    }

    private void Fail(string what)
    {
        Interlocked.Increment(ref _errors);
        Console.Error.WriteLine(what);
    }
}

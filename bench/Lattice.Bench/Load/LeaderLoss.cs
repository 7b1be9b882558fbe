using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Serialization;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Load;

[JsonConverter(typeof(JsonStringEnumConverter<LeaderFault>))]
internal enum LeaderFault
{
    /// <summary>SIGKILL. The system closes the connections, so the other nodes can notice it at once.</summary>
    Killed,

    /// <summary>SIGSTOP. The other nodes notice it only by a timeout.</summary>
    Paused,
}

/// <summary>The effect of a lost leader.</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Fault">What happened to the leader.</param>
/// <param name="WithoutWritesMs">The longest time between two acknowledged writes, in milliseconds.</param>
internal sealed record LeaderLossResult(string Peer, LeaderFault Fault, double WithoutWritesMs);

/// <summary>
/// Kills or pauses the leader, and measures the longest time without an acknowledged write. Writes start at a fixed rate, whether
/// or not earlier ones are answered. Otherwise the result would be a multiple of the timeout after which the client retries.
/// </summary>
internal static class LeaderLoss
{
    private const int ValueBytes = 256;
    private const int Keys = 16;
    private const int MaxLeaderChanges = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    // Longer than Lattice waits before it returns the leadership to a restarted node.
    private static readonly TimeSpan Stable = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan After = TimeSpan.FromSeconds(5);

    /// <summary>Runs one round and restarts the lost node.</summary>
    /// <exception cref="InvalidOperationException">The fault did not lead to a new leader, or no write succeeded after it.</exception>
    public static async Task<LeaderLossResult> RunAsync(
        IReplicatedPeer peer,
        IStoreClient store,
        LeaderFault fault,
        CancellationToken cancellation
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var acknowledged = new ConcurrentQueue<long>();
        Task writing = WriteAsync(store, acknowledged, end.Token);
        int leader = await StableLeaderAsync(peer, cancellation).ConfigureAwait(false);
        long lostAt = Stopwatch.GetTimestamp();
        if (fault == LeaderFault.Paused)
        {
            peer.Processes.Pause(leader);
        }
        else
        {
            await peer.Processes.KillAsync(leader).ConfigureAwait(false);
        }

        await Task.Delay(After, cancellation).ConfigureAwait(false);
        long endedAt = Stopwatch.GetTimestamp();
        await end.CancelAsync().ConfigureAwait(false);
        await writing.ConfigureAwait(false);

        int successor = await peer.LeaderAsync(silent: leader, cancellation).ConfigureAwait(false);
        long[] times = [lostAt, .. acknowledged.Where(time => time > lostAt).Order()];
        if (successor == 0 || successor == leader || Stopwatch.GetElapsedTime(times[^1], endedAt) > After / 5)
        {
            throw new InvalidOperationException($"{peer.Name} did not resume writes with a new leader after node {leader} was lost.");
        }

        await peer.Processes.KillAsync(leader).ConfigureAwait(false);
        await peer.RestartAsync(leader, cancellation).ConfigureAwait(false);
        return new LeaderLossResult(peer.Name, fault, times.Zip(times.Skip(1), Stopwatch.GetElapsedTime).Max().TotalMilliseconds);
    }

    /// <summary>Waits until the leadership has stopped moving, so that the fault hits the leader.</summary>
    private static async Task<int> StableLeaderAsync(IReplicatedPeer peer, CancellationToken cancellation)
    {
        int before = await peer.LeaderAsync(silent: 0, cancellation).ConfigureAwait(false);
        for (int changes = 0; changes < MaxLeaderChanges; changes++)
        {
            await Task.Delay(Stable, cancellation).ConfigureAwait(false);
            int now = await peer.LeaderAsync(silent: 0, cancellation).ConfigureAwait(false);
            if (now != 0 && now == before)
            {
                return now;
            }

            before = now;
        }

        throw new InvalidOperationException($"{peer.Name} has no stable leader.");
    }

    private static async Task WriteAsync(IStoreClient store, ConcurrentQueue<long> acknowledged, CancellationToken end)
    {
        byte[] value = new byte[ValueBytes];
        var writes = new List<Task>();
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false) && !end.IsCancellationRequested)
        {
            writes.Add(WriteOnceAsync(Encoding.ASCII.GetBytes($"loss/{writes.Count % Keys}")));
        }

        // A write that fails counts as not acknowledged.
        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task WriteOnceAsync(byte[] key)
        {
            await store.WriteAsync(key, value, end).ConfigureAwait(false);
            acknowledged.Enqueue(Stopwatch.GetTimestamp());
        }
    }
}

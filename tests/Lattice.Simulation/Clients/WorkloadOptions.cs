using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Clients;

/// <summary>The clients' behaviour. Every seed draws its own.</summary>
internal sealed record WorkloadOptions
{
    /// <summary>Commands and queries of all clients together.</summary>
    public required int Operations { get; init; }

    /// <summary>Number of clients; each has its own session.</summary>
    public int Clients { get; init; } = 8;

    /// <summary>Concurrent calls per client.</summary>
    public int Lanes { get; init; } = 1;

    /// <summary>Mean pause between two calls of a lane, in microseconds.</summary>
    public long ThinkTime { get; init; } = 100 * VirtualClock.Millisecond;

    /// <summary>Microseconds for which all clients pause after each second of work, so that faults also hit hibernating groups.</summary>
    public long Pause { get; init; }

    /// <summary>Timeout of one attempt, after which the client tries another node, in microseconds.</summary>
    public long AttemptTimeout { get; init; } = 1 * VirtualClock.Second;

    /// <summary>Maximum number of commands or queries in a batch.</summary>
    public int BatchSize { get; init; } = 4;

    /// <summary>Probability that a write is abandoned after a few attempts, so that its outcome stays unknown.</summary>
    public double AbandonedWrites { get; init; } = 0.02;

    /// <summary>Probability that a write has no session; it is then never retried.</summary>
    public double Sessionless { get; init; } = 0.03;

    public double Reads { get; init; } = 0.4;

    /// <summary>Probability that a query may be answered from local state.</summary>
    public double LocalReads { get; init; } = 0.1;

    public double LargeValues { get; init; } = 0.02;

    /// <summary>Length of a large value in characters.</summary>
    public int LargeValueSize { get; init; } = 3_000;

    public static WorkloadOptions Draw(SeededRandom random, int operations) =>
        new()
        {
            Operations = operations,
            Clients = random.Between(4, 12),
            Lanes = random.Between(1, 3),
            ThinkTime = random.Pick([30L, 80L, 150L]) * VirtualClock.Millisecond,
            AttemptTimeout = random.Pick([300L, 1_000L, 2_000L]) * VirtualClock.Millisecond,
            BatchSize = random.Pick([1, 2, 6]),
            AbandonedWrites = random.Pick([0.0, 0.02, 0.1]),
            Sessionless = random.Pick([0.0, 0.05]),
            Reads = random.Pick([0.2, 0.4, 0.7]),
            LocalReads = random.Pick([0.0, 0.1]),
            LargeValues = random.Pick([0.0, 0.02, 0.1]),
            LargeValueSize = random.Pick([1_000, 4_000, 20_000]),
            Pause = random.Pick([0L, 0L, 0L, 0L, 3L, 6L]) * VirtualClock.Second,
        };
}

using System.Globalization;
using System.Text;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Load;

internal enum KeyChoice
{
    Uniform,

    /// <summary>A few keys get most requests.</summary>
    Zipfian,

    /// <summary>The keys that were inserted last get most requests.</summary>
    Latest,
}

internal enum WriteKind
{
    Update,
    Insert,

    /// <summary>An insert with a time to live.</summary>
    Expiring,

    /// <summary>A read, and then an update of the same key without a condition, as in YCSB.</summary>
    ReadModifyWrite,

    /// <summary>A transaction that changes two random counters.</summary>
    Transfer,

    /// <summary>A transaction that writes a random key, and adds to a counter that all transactions share.</summary>
    Order,
}

/// <summary>The workload of a round.</summary>
/// <param name="Name">Name in the tables.</param>
/// <param name="Processes">Number of client processes.</param>
/// <param name="Clients">Clients per process, each with one pending call.</param>
/// <param name="ValueSize">Size of a value in bytes.</param>
/// <param name="ReadRatio">Share of linearizable reads, 0 to 1.</param>
/// <param name="Keys">Number of keys that exist at the beginning.</param>
internal sealed record Work(string Name, int Processes, int Clients, int ValueSize, double ReadRatio, int Keys = 10_000)
{
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(2);

    /// <summary>The compared workloads, in order.</summary>
    public static IReadOnlyList<Work> All { get; } =
    [
        new("writes-1", 1, 1, 256, 0),
        new("writes-64", 1, 64, 256, 0),
        new("writes-4x16", 4, 16, 256, 0),
        new("writes-256", 1, 256, 256, 0),
        new("reads-64", 1, 64, 256, 1),
        new("mixed-64", 1, 64, 256, 0.9),
        new("large-16", 1, 16, 64 << 10, 0),
        new("beside-scans-64", 1, 64, 256, 0) { ListsBeside = true },
        new("new-keys-64", 1, 64, 256, 0) { Write = WriteKind.Insert },
        new("expiring-64", 1, 64, 256, 0) { Write = WriteKind.Expiring },
        new("10k-64", 1, 64, 10 << 10, 0),
        new("rate-1000", 1, 1, 256, 0) { Rate = 1000 },
        Ycsb('a', 0.5),
        Ycsb('b', 0.95),
        Ycsb('c', 1),
        Ycsb('d', 0.95) with
        {
            Write = WriteKind.Insert,
            Choice = KeyChoice.Latest,
        },
        Ycsb('e', 0.95) with
        {
            Write = WriteKind.Insert,
            Scans = true,
        },
        Ycsb('f', 0.5) with
        {
            Write = WriteKind.ReadModifyWrite,
        },
        .. Large,
        .. Transactions,
        .. Crowds,
    ];

    /// <summary>Large grain states. Not part of a usual comparison.</summary>
    public static IReadOnlyList<Work> Large =>
        [new("states-100k", 1, 4, 100_000, 0, 100), new("states-1m", 1, 4, 1_000_000, 0, 100), new("states-3m", 1, 4, 3_000_000, 0, 100)];

    /// <summary>Transactions over slots, which only Lattice's client has. Not part of a usual comparison.</summary>
    public static IReadOnlyList<Work> Transactions =>
        [
            new("transfers-1", 1, 1, 8, 0) { Write = WriteKind.Transfer },
            new("transfers-64", 1, 64, 8, 0) { Write = WriteKind.Transfer },
            new("orders-64", 1, 64, 8, 0) { Write = WriteKind.Order },
            new("orders-4x16", 4, 16, 8, 0) { Write = WriteKind.Order },
        ];

    /// <summary>Enough clients to fill a slow network. Not part of a usual comparison.</summary>
    public static IReadOnlyList<Work> Crowds =>
        [
            new("writes-1024", 1, 1024, 256, 0),
            new("reads-1024", 1, 1024, 256, 1),
            new("writes-2048", 1, 2048, 256, 0),
            new("transfers-256", 1, 256, 8, 0) { Write = WriteKind.Transfer },
        ];

    /// <summary>The warm-up before the first measurement of each peer.</summary>
    public static Work Mixed { get; } = new("warm-up", 1, 64, 256, 0.5);

    public static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"bench/{number}"));

    public KeyChoice Choice { get; init; }

    public WriteKind Write { get; init; }

    /// <summary>Whether a read is a scan of 1 to 100 records.</summary>
    public bool Scans { get; init; }

    /// <inheritdoc cref="Requests.ListBesideAsync"/>
    public bool ListsBeside { get; init; }

    /// <summary>Requests a second of an open loop; 0: each client waits for its reply.</summary>
    public int Rate { get; init; }

    /// <summary>Describes the workload for the tables.</summary>
    public string Description =>
        Choice != KeyChoice.Uniform
            ? $"YCSB {char.ToUpperInvariant(Name[^1])}, {Clients} clients"
            : $"{Kind}, {Senders}, {(ValueSize >= 1 << 10 ? $"{ValueSize >> 10} KiB" : $"{ValueSize} B")}";

    private string Kind =>
        this switch
        {
            { Write: WriteKind.Insert } => "new keys",
            { Write: WriteKind.Expiring } => "new keys that expire",
            { Write: WriteKind.Transfer } => "transfers",
            { Write: WriteKind.Order } => "orders with one total",
            { ListsBeside: true } => "writes beside scans",
            { ReadRatio: 0 } => "writes",
            { ReadRatio: 1 } => "linearizable reads",
            _ => $"{ReadRatio:P0} reads, {1 - ReadRatio:P0} writes",
        };

    private string Senders =>
        Rate > 0 ? $"{Rate} a second"
        : Processes > 1 ? $"{Processes} processes of {Clients} clients"
        : $"{Clients} client{(Clients == 1 ? "" : "s")}";

    /// <summary>Whether a store has all requests of this workload.</summary>
    public bool Suits(IStoreClient store) =>
        (!(Scans || ListsBeside) || store is IOrderedClient)
        && (Write != WriteKind.Expiring || store is IExpiringClient)
        && (Write is not (WriteKind.Transfer or WriteKind.Order) || store is ITransactionalClient);

    /// <summary>A core workload of YCSB. A record is one value of the size of its ten fields, and is always written as a whole.</summary>
    private static Work Ycsb(char letter, double readRatio) =>
        new($"ycsb-{letter}", 1, 64, 1000, readRatio, 100_000) { Choice = KeyChoice.Zipfian };
}

/// <summary>Duration of a round.</summary>
/// <param name="Measured">Measured time.</param>
/// <param name="WarmUp">Unmeasured time before each round.</param>
/// <param name="FirstWarmUp">Unmeasured time before the first round of each peer.</param>
internal sealed record RoundTime(TimeSpan Measured, TimeSpan WarmUp, TimeSpan FirstWarmUp = default);

/// <summary>The result of one round. Latencies in microseconds.</summary>
internal sealed record RoundResult(string Work, string Peer, double OperationsPerSecond, double P50, double P99, double P999, long Errors)
{
    /// <summary>Processor time of all servers for one operation, in microseconds; null if it is not measured.</summary>
    public double? ServerTime { get; init; }

    /// <summary>Peak of the anonymous memory of the largest server in MiB; null if it is not measured.</summary>
    public double? ServerMemory { get; init; }
}

using System.Globalization;
using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench.Peers.GrainStorage;

/// <summary>
/// Orleans grain storage on Lattice, on one Redis that syncs each write, or on PostgreSQL, alone or with a standby.
/// <see cref="None"/> stores nothing, which shows what the silo and its client cost by themselves.
/// </summary>
internal sealed class GrainStoragePeer(string name, string folder, LatticeSetup lattice) : IPeer
{
    public const string Lattice = "orleans-lattice";
    public const string Redis = "orleans-redis";
    public const string PostgreSql = "orleans-postgresql";
    public const string PostgreSqlWithStandby = "orleans-postgresql-standby";

    public const string None = "orleans-none";

    private const int SiloNumber = 0;
    private const int DatabaseNumber = 1;

    private readonly LocalProcesses _processes = new();
    private readonly int[] _ports = LocalProcesses.FreePorts(4);
    private PostgreSqlServer? _postgres;
    private LatticePeer? _nodes;

    public string Name => name;

    /// <summary>The address of a running Lattice cluster, and the service id of this application in it; null: it starts its own.</summary>
    public (string Address, string Service)? Shared { get; init; }

    public string Description =>
        name switch
        {
            Lattice => $"one silo, Lattice with {new LatticePeer(folder, lattice).Description}",
            Redis => "not replicated: one silo, one Redis with appendonly and appendfsync always",
            None => "one silo that stores nothing",
            PostgreSqlWithStandby => "2 copies: one silo, PostgreSQL with its defaults and a synchronous standby",
            _ => "not replicated: one silo, one PostgreSQL with its defaults (fsync on, synchronous_commit on)",
        };

    public string Address => _ports[1].ToString(CultureInfo.InvariantCulture);

    public async Task StartAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(folder);
        string connection = name switch
        {
            Lattice => Shared?.Address ?? await StartLatticeAsync(cancellation).ConfigureAwait(false),
            Redis => StartRedis(),
            None => None,
            _ => await StartPostgreSqlAsync(cancellation).ConfigureAwait(false),
        };

        // Starts this program again as the silo.
        _processes.Start(SiloNumber, OwnProcess.Start("silo", name, connection, Port(0), Port(1), Shared?.Service ?? "default"), "");
        await Patience
            .UntilAsync(
                $"The first write of {name}",
                async () =>
                {
                    using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                    deadline.CancelAfter(TimeSpan.FromSeconds(5));
                    GrainStorageClient client = await GrainStorageClient.ConnectAsync(Address, deadline.Token).ConfigureAwait(false);
                    await using (client.ConfigureAwait(false))
                    {
                        await client.WriteAsync("ready"u8.ToArray(), "yes"u8.ToArray(), cancellation).ConfigureAwait(false);
                    }

                    return "";
                },
                cancellation
            )
            .ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _processes.DisposeAsync().ConfigureAwait(false);
        _postgres?.Dispose();
        if (_nodes is not null)
        {
            await _nodes.DisposeAsync().ConfigureAwait(false);
        }
    }

    private string Port(int number) => _ports[number].ToString(CultureInfo.InvariantCulture);

    private async Task<string> StartLatticeAsync(CancellationToken cancellation)
    {
        _nodes = new LatticePeer(folder, lattice);
        await _nodes.StartAsync(cancellation).ConfigureAwait(false);
        return _nodes.Address;
    }

    private string StartRedis()
    {
        _processes.Start(DatabaseNumber, RedisPeer.Server(Port(2), folder), "Install the Debian package redis-server.");
        return $"127.0.0.1:{Port(2)}";
    }

    private async Task<string> StartPostgreSqlAsync(CancellationToken cancellation)
    {
        _postgres = new PostgreSqlServer(Path.Combine(folder, "postgresql"), _ports[2]);
        _postgres.CreateTables();
        if (name == PostgreSqlWithStandby)
        {
            await _postgres.AddSynchronousStandbyAsync(_ports[3], cancellation).ConfigureAwait(false);
        }

        return _postgres.Connection;
    }
}

using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Npgsql;
using StackExchange.Redis;

namespace Lattice.Orleans.Tests.Moves;

/// <summary>A server of its own that an application moves away from.</summary>
internal abstract class FormerDatabase : IAsyncDisposable
{
    public const string PostgreSql = "PostgreSQL";
    public const string Redis = "Redis";

    public static async Task<FormerDatabase> StartAsync(string kind)
    {
        FormerDatabase database = kind == Redis ? new RedisDatabase() : new PostgreSqlDatabase();
        await database.OpenAsync();
        return database;
    }

    public abstract ISiloBuilder AddStorage(ISiloBuilder silo, string name);

    public abstract ISiloBuilder AddReminders(ISiloBuilder silo);

    public abstract FormerStore Store(Func<AmbiguousState, GrainId?>? identify = null);

    public abstract Task<CopiedStates> CopyAsync(LatticeGrainStates states);

    public abstract ValueTask DisposeAsync();

    protected abstract Task OpenAsync();

    private sealed class PostgreSqlDatabase : FormerDatabase
    {
        private readonly PrivatePostgreSql _server = new();
        private readonly NpgsqlConnection _connection = new();
        private string _address = "";

        public override ISiloBuilder AddStorage(ISiloBuilder silo, string name) =>
            silo.AddAdoNetGrainStorage(name, o => (o.Invariant, o.ConnectionString) = ("Npgsql", _address));

        public override ISiloBuilder AddReminders(ISiloBuilder silo) =>
            silo.UseAdoNetReminderService(o => (o.Invariant, o.ConnectionString) = ("Npgsql", _address));

        public override FormerStore Store(Func<AmbiguousState, GrainId?>? identify = null) => FormerStore.AdoNet(_connection, identify);

        public override Task<CopiedStates> CopyAsync(LatticeGrainStates states) => states.CopyFromAdoNetAsync(_connection);

        public override async ValueTask DisposeAsync()
        {
            await _connection.DisposeAsync();
            _server.Dispose();
        }

        [SuppressMessage("Security", "CA2100", Justification = "The scripts create Orleans' tables.")]
        protected override async Task OpenAsync()
        {
            _connection.ConnectionString = _address = _server.NewDatabase();
            await _connection.OpenAsync();
            string[] scripts =
            [
                "Lattice.Silo/Membership/postgresql.sql",
                "Lattice.Silo/Membership/postgresql-storage.sql",
                "tests/Lattice.Orleans.Tests/Moves/postgresql-reminders.sql",
            ];
            foreach (string script in scripts)
            {
                await using var command = new NpgsqlCommand(
                    await File.ReadAllTextAsync(Path.Combine(Repository.Root, script)),
                    _connection
                );
                await command.ExecuteNonQueryAsync();
            }
        }
    }

    private sealed class RedisDatabase : FormerDatabase
    {
        private readonly TestFolder _folder = new();
        private readonly int _port = Ports.Free();
        private Process _server = null!;
        private ConnectionMultiplexer _connection = null!;

        private ConfigurationOptions Address => ConfigurationOptions.Parse($"127.0.0.1:{_port},abortConnect=false");

        private IAsyncEnumerable<string> Keys => _connection.GetServers()[0].KeysAsync().Select(key => key.ToString());

        public override ISiloBuilder AddStorage(ISiloBuilder silo, string name) =>
            silo.AddRedisGrainStorage(name, o => o.ConfigurationOptions = Address);

        public override ISiloBuilder AddReminders(ISiloBuilder silo) => silo.UseRedisReminderService(o => o.ConfigurationOptions = Address);

        public override FormerStore Store(Func<AmbiguousState, GrainId?>? identify = null) => FormerStore.Redis(Keys);

        public override Task<CopiedStates> CopyAsync(LatticeGrainStates states) => states.CopyFromRedisAsync(Keys);

        public override async ValueTask DisposeAsync()
        {
            await _connection.DisposeAsync();
            _server.Kill();
            _server.Dispose();
            _folder.Dispose();
        }

        protected override async Task OpenAsync()
        {
            _server = Process.Start(
                "redis-server",
                ["--port", $"{_port}", "--bind", "127.0.0.1", "--save", "", "--logfile", _folder.File("log")]
            );
            _connection = await ConnectionMultiplexer.ConnectAsync(Address);
            await Eventually.HoldsAsync(() => _connection.IsConnected, TimeSpan.FromSeconds(60), "Redis runs");
        }
    }
}

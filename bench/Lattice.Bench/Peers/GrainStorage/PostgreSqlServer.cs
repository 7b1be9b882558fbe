using System.Diagnostics;
using System.Reflection;
using Npgsql;

namespace Lattice.Bench.Peers.GrainStorage;

/// <summary>A PostgreSQL server for the benchmark, run from the installed binaries.</summary>
internal sealed class PostgreSqlServer : IDisposable
{
    private const string Root = "/usr/lib/postgresql";

    // PostgreSQL does not run as root.
    private const string ServerUser = "postgres";

    private readonly string _data;
    private readonly string _binaries;
    private readonly int _port;
    private readonly Stack<string> _running = new();

    public PostgreSqlServer(string folder, int port)
    {
        _binaries = Directory.Exists(Root)
            ? Directory.GetDirectories(Root).Select(version => Path.Combine(version, "bin")).Last()
            : throw new InvalidOperationException("PostgreSQL is not installed: install the Debian package postgresql.");
        (_data, _port) = (Path.Combine(folder, "data"), port);
        Connection = $"Host=127.0.0.1;Port={port};Database=postgres;Username=bench;Maximum Pool Size=100";
        Directory.CreateDirectory(folder);
        if (Environment.UserName == "root")
        {
            // The parent folders belong to the benchmark and are private.
            Run("chmod", "o+x", Path.GetFullPath(Path.Combine(folder, "../..")), Path.GetFullPath(Path.Combine(folder, "..")));
            Run("chown", ServerUser, folder);
        }

        RunAsServer("initdb", "-D", _data, "-U", "bench", "-A", "trust", "-E", "UTF8");
        Start(_data, port);
    }

    public string Connection { get; }

    /// <summary>Creates the tables of Orleans' grain storage.</summary>
    public void CreateTables()
    {
        using var connection = new NpgsqlConnection(Connection);
        connection.Open();
        using NpgsqlCommand tables = connection.CreateCommand();
#pragma warning disable CA2100 // The scripts are part of this program.
        tables.CommandText = $"{Script("postgresql.sql")}\n{Script("postgresql-storage.sql")}";
#pragma warning restore CA2100
        tables.ExecuteNonQuery();
    }

    /// <summary>Starts a second server. Returns when each commit waits until that one has synced it too.</summary>
    public async Task AddSynchronousStandbyAsync(int port, CancellationToken cancellation)
    {
        string standby = _data + "-standby";
        RunAsServer("pg_basebackup", "-D", standby, "-h", "127.0.0.1", "-p", $"{_port}", "-U", "bench", "-R", "--checkpoint=fast");
        Start(standby, port);
        await File.AppendAllTextAsync(Path.Combine(_data, "postgresql.auto.conf"), "synchronous_standby_names = '*'\n", cancellation);
        RunAsServer("pg_ctl", "-D", _data, "-s", "reload");
        await using NpgsqlDataSource primary = NpgsqlDataSource.Create(Connection);
        await using NpgsqlCommand state = primary.CreateCommand("SELECT sync_state FROM pg_stat_replication WHERE sync_state = 'sync'");
        await Patience.UntilAsync(
            "The synchronous standby",
            async () => (string?)await state.ExecuteScalarAsync(cancellation),
            cancellation
        );
    }

    public void Dispose()
    {
        NpgsqlConnection.ClearAllPools();
        while (_running.TryPop(out string? data))
        {
            RunAsServer("pg_ctl", "-D", data, "-w", "-s", "-m", "immediate", "stop");
        }
    }

    private void Start(string data, int port)
    {
        string options = $"-p {port} -k {Path.GetDirectoryName(data)} -h 127.0.0.1";
        RunAsServer("pg_ctl", "-D", data, "-w", "-s", "-l", data + ".log", "-o", options, "start");
        _running.Push(data);
    }

    private static string Script(string name)
    {
        using Stream script = Assembly.GetExecutingAssembly().GetManifestResourceStream(name)!;
        using var reader = new StreamReader(script);
        return reader.ReadToEnd();
    }

    private void RunAsServer(string program, params string[] arguments)
    {
        string path = Path.Combine(_binaries, program);
        if (Environment.UserName == "root")
        {
            Run("runuser", ["-u", ServerUser, "--", path, .. arguments]);
        }
        else
        {
            Run(path, arguments);
        }
    }

    private static void Run(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, WorkingDirectory = Path.GetTempPath() };
        using Process process = Process.Start(start) ?? throw new InvalidOperationException($"'{program}' could not be started.");

        // Does not read the output to its end, because the server that pg_ctl starts keeps it open.
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"'{program} {string.Join(' ', arguments)}' ended with {process.ExitCode}.");
        }
    }
}

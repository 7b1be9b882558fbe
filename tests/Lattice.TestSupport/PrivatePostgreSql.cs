using System.Diagnostics;
using Npgsql;

namespace Lattice.TestSupport;

/// <summary>A PostgreSQL server for the tests, run from the installed binaries in a temporary folder.</summary>
public sealed class PrivatePostgreSql : IDisposable
{
    // PostgreSQL does not run as root.
    private const string ServerUser = "postgres";

    private readonly string _binaries = FindBinaries();
    private readonly TestFolder _folder = new();
    private readonly int _port = Ports.Free();

    public PrivatePostgreSql()
    {
        if (Environment.UserName == "root")
        {
            Run("chown", ServerUser, _folder.Path);
        }

        RunAsServer("initdb", "-D", Data, "-U", "lattice", "-A", "trust", "--no-sync", "-E", "UTF8");
        Start();
    }

    /// <summary>Returns the connection string of a new, empty database.</summary>
    public string NewDatabase()
    {
        string name = $"t{Guid.NewGuid():N}";
        using var connection = new NpgsqlConnection($"{Connection("postgres")};Pooling=false");
        connection.Open();
        using NpgsqlCommand create = connection.CreateCommand();
#pragma warning disable CA2100 // A name made above.
        create.CommandText = $"CREATE DATABASE {name}";
#pragma warning restore CA2100
        create.ExecuteNonQuery();
        return Connection(name);
    }

    public void Start() =>
        RunAsServer(
            "pg_ctl",
            "-D",
            Data,
            "-w",
            "-s",
            "-l",
            _folder.File("log"),
            "-o",
            $"-p {_port} -k {_folder.Path} -h 127.0.0.1 -F",
            "start"
        );

    public void Stop() => RunAsServer("pg_ctl", "-D", Data, "-w", "-s", "-m", "immediate", "stop");

    public void Dispose()
    {
        NpgsqlConnection.ClearAllPools();
        Stop();
        _folder.Dispose();
    }

    private string Data => _folder.File("data");

    private string Connection(string database) => $"Host=127.0.0.1;Port={_port};Database={database};Username=lattice";

    private static string FindBinaries()
    {
        const string root = "/usr/lib/postgresql";
        return (Directory.Exists(root) ? Directory.GetDirectories(root) : [])
            .Select(version => Path.Combine(version, "bin"))
            .LastOrDefault(bin => File.Exists(Path.Combine(bin, "initdb")))
            ?? throw new InvalidOperationException($"PostgreSQL is not installed below {root}. .ci/run installs it.");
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
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
            WorkingDirectory = Path.GetTempPath(),
        };
        using Process process = Process.Start(start)!;
        // Does not read the output, because the server that pg_ctl starts keeps it open.
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)} ended with {process.ExitCode}");
    }
}

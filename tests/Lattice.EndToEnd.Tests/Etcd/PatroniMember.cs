using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Etcd;

/// <summary>Debian's Patroni and its PostgreSQL server, with strict synchronous replication.</summary>
internal sealed class PatroniMember : IDisposable
{
    private readonly string _binaries = Path.Combine(Directory.GetDirectories("/usr/lib/postgresql").Max()!, "bin");
    private readonly TestFolder _folder = new();
    private readonly int _port = Ports.Free();
    private NodeProcess? _patroni;

    public PatroniMember(string name, string endpoints, bool findsOtherNodes = true)
    {
        int api = Ports.Free();
        string configuration = $$"""
            scope: test
            name: {{name}}
            restapi: { listen: "127.0.0.1:{{api}}", connect_address: "127.0.0.1:{{api}}" }
            etcd3: { hosts: "{{endpoints}}", use_proxies: {{!findsOtherNodes}} }
            watchdog: { mode: "off" }
            bootstrap:
              initdb: [no-sync]
              dcs:
                ttl: 22
                loop_wait: 2
                retry_timeout: 10
                synchronous_mode: true
                synchronous_mode_strict: true
                postgresql: { use_pg_rewind: true }
            postgresql:
              listen: 127.0.0.1:{{_port}}
              connect_address: 127.0.0.1:{{_port}}
              data_dir: {{_folder.Path}}/data
              bin_dir: {{_binaries}}
              pgpass: {{_folder.Path}}/pgpass
              basebackup: { checkpoint: fast }
              parameters: { unix_socket_directories: "{{_folder.Path}}" }
              authentication:
                superuser: { username: postgres }
                replication: { username: replicator }
            """;
        File.WriteAllText($"{_folder.Path}/patroni.yml", configuration);
        if (Environment.IsPrivilegedProcess)
        {
            ProcessResult.OfTool("chown", "-R", "postgres", _folder.Path).AssertSucceeded();
        }
    }

    public string Log => _patroni?.Output ?? "";

    public bool IsPrimary => Query("select pg_is_in_recovery()") == "f";

    // PostgreSQL does not run as root.
    public void Start()
    {
        string[] user = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"] : [];
        _patroni = NodeProcess.OfProgram("env", [$"HOME={_folder.Path}", .. user, "patroni", $"{_folder.Path}/patroni.yml"]);
    }

    /// <summary>Returns null after an error, or a warning such as that of a commit that was not replicated.</summary>
    public string? Query(string sql) =>
        ProcessResult.OfTool($"{_binaries}/psql", $"host=127.0.0.1 port={_port} user=postgres", "-XAtc", sql)
            is { ExitCode: 0, Errors: "" } result
            ? result.Output.Trim()
            : null;

    /// <summary>Kills Patroni and all processes of its server.</summary>
    public void Kill()
    {
        _patroni?.Dispose();
        _patroni = null;
        string file = $"{_folder.Path}/data/postmaster.pid";
        if (File.Exists(file) && int.TryParse(File.ReadLines(file).First(), out int id) && Directory.Exists($"/proc/{id}"))
        {
            using Process server = Process.GetProcessById(id);
            server.Kill(entireProcessTree: true);
            File.Delete(file);
            File.Delete($"{_folder.Path}/.s.PGSQL.{_port}.lock");
        }
    }

    /// <summary>Patroni 3.0.2 may skip the rewind of a demoted server that was killed, which then never follows the new primary.</summary>
    public void DeleteData() => Directory.Delete($"{_folder.Path}/data", recursive: true);

    public void Dispose()
    {
        Kill();
        _folder.Dispose();
    }
}

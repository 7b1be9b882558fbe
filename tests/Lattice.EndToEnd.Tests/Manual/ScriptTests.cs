using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>The scripts of <c>deploy/</c>. The full share runs them on a real cluster.</summary>
[Full(Part.Procedures)]
public sealed class ScriptTests(ITestOutputHelper output)
{
    private static readonly string Deploy = Path.Combine(Repository.Root, "deploy");
    private static readonly string[] OtherScripts =
    [
        ".ci/run",
        ".ci/step",
        ".ci/install",
        "tests/source-state.sh",
        "tests/build-binary.sh",
        "tests/Lattice.EndToEnd.Tests/Manual/boot.sh",
        "tests/Lattice.EndToEnd.Tests/Manual/debian-root.sh",
        "tests/Lattice.EndToEnd.Tests/Security/stranger.sh",
        "packaging/notices.sh",
    ];

    [Fact]
    public async Task Maintenance_health_check_and_rolling_restart_work_as_documented()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);

        cluster.Shell(
            "mkdir -p /var/backups/weekly; for f in node1-20200101 node7-20200101; "
                + "do touch -d '40 days ago' /var/backups/weekly/$f.tar.gz; done"
        );
        const string OfOthers = "/var/backups/nodejs-1.tar.gz /var/backups/nodejs-2.tar.gz /var/backups/node1-before-upgrade.tar.gz";
        cluster.Shell($"age=90; for f in {OfOthers}; do touch -d \"$((age--)) days ago\" $f; done");
        Assert.Contains("Would run: lattice backup 3", Script(cluster, 0, "weekly-maintenance.sh", "--dry-run"), StringComparison.Ordinal);
        Assert.Equal("", cluster.Shell("ls /var/lib/lattice/node-*/snapshots | grep '^snapshot' || true"));
        Script(cluster, 0, "weekly-maintenance.sh", "--bucket", "s3://lattice-backups/weekly", "--allow-unencrypted");
        string kept = cluster.Shell("ls /var/backups/weekly /var/s3/lattice-backups/weekly");
        Assert.Equal(7, kept.Split('\n').Count(l => l.EndsWith(".tar.gz", StringComparison.Ordinal)));
        Assert.DoesNotContain("node1-20200101", kept, StringComparison.Ordinal);
        Assert.Contains("node7-20200101", kept, StringComparison.Ordinal);
        cluster.Shell($"ls {OfOthers}");
        cluster.Shell("for node in 1 2 3; do lattice backup verify /var/backups/latest/node$node.tar.gz; done");

        Assert.Contains(
            "Cluster healthy",
            Script(cluster, 0, "health-check.sh", "--webhook", "https://alarm.example", "--state", "/var/operator/health"),
            StringComparison.Ordinal
        );
        Assert.Equal(
            3,
            Script(cluster, 0, "rolling-restart.sh", "--dry-run")
                .Split('\n')
                .Count(l => l.StartsWith("Would restart", StringComparison.Ordinal))
        );
        cluster.ResetPauses();
        Assert.Contains("Rolling restart complete", Script(cluster, 0, "rolling-restart.sh"), StringComparison.Ordinal);
        cluster.ReportPauses("rolling-restart.sh");

        cluster.Shell("systemctl stop lattice@2");
        Script(cluster, 2, "rolling-restart.sh", "1");
        foreach (int _ in (int[])[1, 2])
        {
            Assert.Contains(
                "Cluster degraded",
                Script(
                    cluster,
                    1,
                    "health-check.sh",
                    "--webhook",
                    "https://alarm.example",
                    "--state",
                    "/var/operator/health",
                    "--retries",
                    "1"
                ),
                StringComparison.Ordinal
            );
        }

        Assert.Single(File.ReadAllLines(cluster.Machine.PathOf("/var/sent")), l => l.Contains("was healthy", StringComparison.Ordinal));
        Script(cluster, 1, "weekly-maintenance.sh");
        cluster.Shell("systemctl start lattice@2");
        cluster.WaitUntilHealthy();
        await cluster.VerifyAsync();
    }

    [Fact]
    public void A_rolling_restart_changes_nothing_if_the_host_of_some_node_is_unknown()
    {
        string tools = Directory.CreateTempSubdirectory("lattice-tools-").FullName;
        try
        {
            WriteTool(
                "lattice",
                "printf 'Cluster lattice: Healthy\\nQuorum: 2/2\\nNode 1: ✅ Leader   a:5001\\nNode 2: ✅ Follower   b:5001\\n'"
            );
            WriteTool("systemctl", $"echo \"$*\" >> {tools}/asked; [[ \"$*\" == *lattice@1 ]]");
            WriteTool("sudo", "exec \"$@\"");
            var start = new ProcessStartInfo("bash", [Path.Combine(Deploy, "scripts/rolling-restart.sh"), "--limit", "1"]);
            start.Environment["PATH"] = $"{tools}:{Environment.GetEnvironmentVariable("PATH")}";
            ProcessResult result = ProcessResult.Of(start, []);

            Assert.True(result.ExitCode == 64 && result.Errors.Contains("--host 2=HOST", StringComparison.Ordinal), result.ToString());
            Assert.DoesNotContain("restart", File.ReadAllText(Path.Combine(tools, "asked")), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(tools, recursive: true);
        }

        void WriteTool(string name, string script)
        {
            string file = Path.Combine(tools, name);
            File.WriteAllText(file, $"#!/bin/bash\n{script}\n");
            ProcessResult.OfTool("chmod", "+x", file).AssertSucceeded();
        }
    }

    [Fact]
    public void The_integration_tests_of_a_binary_run_beside_an_installation()
    {
        using var machine = new NamespacedMachine();
        File.Copy(Path.Combine(Deploy, "scripts/run-integration-tests.sh"), machine.PathOf("/var/operator/run-integration-tests.sh"));
        ProcessResult passed = machine.Run("./run-integration-tests.sh");
        Assert.True(
            passed.ExitCode == 0 && passed.Output.Contains("Integration tests passed", StringComparison.Ordinal),
            passed.ToString()
        );
        Assert.NotEqual(0, machine.Run("./run-integration-tests.sh", "--binary", "/bin/false").ExitCode);
    }

    [Fact]
    public void A_container_creates_its_configuration_from_its_environment()
    {
        using var machine = new NamespacedMachine();
        File.Copy(Path.Combine(Deploy, "container/entrypoint.sh"), machine.PathOf("/var/operator/entrypoint.sh"));
        using Process node = Process.Start(
            machine.Enter(
                "env",
                "LATTICE_NODE=store-0",
                "LATTICE_NAME=store",
                "LATTICE_SETTINGS=security.insecure = true",
                $"LATTICE_PEERS=1={machine.AddressOf(1)}:5001",
                "./entrypoint.sh"
            )
        )!;

        Eventually.Holds(
            () => machine.Run("lattice", "status"),
            r => r.Output.Contains("Cluster store: Healthy", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60)
        );
        machine.Run("curl", "http://localhost:9001/health/ready").AssertSucceeded();
        Assert.Equal("-rw-------", machine.Run("stat", "--format=%A", "/etc/lattice/node1.toml").Output.Trim());
    }

    [Fact]
    public void The_health_check_of_a_container_works_with_TLS_and_without_a_health_address()
    {
        using var machine = new NamespacedMachine();
        foreach (string script in (string[])["entrypoint.sh", "healthcheck.sh"])
        {
            File.Copy(Path.Combine(Deploy, "container", script), machine.PathOf($"/var/operator/{script}"));
        }

        machine
            .Run(
                "bash",
                "-ec",
                """
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=node1 \
                  -addext extendedKeyUsage=serverAuth,clientAuth -keyout node.key -out node.pem
                lattice config generate 1 /etc/lattice/node1.toml --peer 1=127.0.0.1:5001
                edit /etc/lattice/node1.toml 'security.http="tls"' \
                  'security.tls_certificate="/var/operator/node.pem"' \
                  'security.tls_key="/var/operator/node.key"' 'security.tls_ca="/var/operator/node.pem"'
                """
            )
            .AssertSucceeded();
        using Process node = Process.Start(machine.Enter("env", "LATTICE_NODE=1", "bash", "entrypoint.sh"))!;

        Eventually.Holds(() => machine.Run("bash", "healthcheck.sh"), r => r.ExitCode == 0, TimeSpan.FromSeconds(60));
    }

    [Fact]
    public void The_install_script_creates_all_files_and_can_be_repeated()
    {
        string root = Directory.CreateTempSubdirectory("lattice-install-").FullName;
        try
        {
            Install(root, "--dry-run");
            Assert.Empty(Directory.GetFileSystemEntries(root));
            Install(root);
            Install(root);
            foreach (
                string file in (string[])
                    [
                        "usr/local/bin/lattice",
                        "usr/local/bin/lattice-health-check.sh",
                        "etc/systemd/system/lattice@.service",
                        "etc/systemd/system/lattice-weekly-maintenance.timer",
                        "etc/logrotate.d/lattice",
                    ]
            )
            {
                Assert.True(File.Exists(Path.Combine(root, file)), file);
            }

            Assert.True(Directory.Exists(Path.Combine(root, "var/lib/lattice")));
            ProcessResult.OfTool(Path.Combine(root, "usr/local/bin/lattice"), "--version").AssertSucceeded();
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    [Fact]
    [Promise]
    public void ShellCheck_finds_nothing()
    {
        string[] scripts =
        [
            .. Directory.GetFiles(Deploy, "*.sh", SearchOption.AllDirectories),
            .. OtherScripts.Select(script => Path.Combine(Repository.Root, script)),
            .. Directory.GetFiles(Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Manual/Shims")),
            .. Directory.GetFiles(Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Kubernetes/Shims")),
        ];
        ProcessResult.OfTool("shellcheck", scripts).AssertSucceeded();
    }

    [Fact]
    [Promise]
    public void The_systemd_units_are_valid()
    {
        foreach (string unit in Directory.GetFiles(Path.Combine(Deploy, "systemd")))
        {
            // The only accepted message is that the binary is not installed on this machine.
            ProcessResult result = ProcessResult.OfTool("systemd-analyze", "verify", unit);
            Assert.DoesNotContain(result.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries), l =>
                l.Contains("lattice", StringComparison.Ordinal) && !l.Contains("is not executable", StringComparison.Ordinal)
            );
        }
    }

    [Fact]
    public void Every_script_has_a_help_text_and_refuses_unknown_arguments()
    {
        foreach (string script in Directory.GetFiles(Deploy, "*.sh", SearchOption.AllDirectories))
        {
            ProcessResult help = ProcessResult.OfTool("bash", script, "--help");
            Assert.True(help.ExitCode == 0 && help.Output.StartsWith("Usage: ", StringComparison.Ordinal), help.ToString());
            Assert.Equal(64, ProcessResult.OfTool("bash", script, "--no-such-option").ExitCode);
        }
    }

    private static void Install(string root, params string[] options)
    {
        var start = new ProcessStartInfo("bash", [Path.Combine(Deploy, "install.sh"), "--binary", LatticeBinary.Path, .. options]);
        start.Environment["DESTDIR"] = root;
        ProcessResult.Of(start, []).AssertSucceeded();
    }

    private static string Script(ManualCluster cluster, int exitCode, string script, params string[] arguments)
    {
        File.Copy(Path.Combine(Deploy, "scripts", script), cluster.Machine.PathOf($"/var/operator/{script}"), overwrite: true);
        ProcessResult result = cluster.Machine.Run(["bash", script, .. arguments]);
        Assert.True(result.ExitCode == exitCode, result.ToString());
        return result.Output;
    }
}

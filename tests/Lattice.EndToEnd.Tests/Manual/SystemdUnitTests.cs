using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>The units of <c>deploy/systemd</c>, with a cluster of one node.</summary>
[Full(Part.Procedures)]
public sealed class SystemdUnitTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private readonly SystemdMachine _machine = new();

    public SystemdUnitTests() => _machine.Shell("lattice config generate 1 /etc/lattice/node1.toml --peer 1=127.0.0.1:5001");

    private Service Node => _machine.ServiceOf(1);

    [Fact]
    public void A_node_starts_only_with_its_volume()
    {
        // With 'noauto', only the node's unit asks for the mount. A wrong option lets it fail at first.
        _machine.Shell("echo 'tmpfs /var/lib/lattice/node-1 tmpfs noauto,size=invalid' >>/etc/fstab; systemctl daemon-reload");

        ProcessResult refused = _machine.Run("systemctl", "start", "lattice@1");

        Assert.Contains("A dependency job for lattice@1.service failed", refused.Errors, StringComparison.Ordinal);
        Assert.Equal("", _machine.Shell("ls -A /var/lib/lattice/node-1"));

        _machine.Shell("sed -i s/size=invalid/size=4g,mode=750/ /etc/fstab; systemctl daemon-reload");
        StartNode();
        Assert.Equal("tmpfs", _machine.Shell("stat --file-system --format %T /var/lib/lattice/node-1/wal"));
    }

    [Fact]
    public void A_node_runs_with_the_restrictions_of_its_unit_and_is_restarted_after_a_crash()
    {
        StartNode();
        string process = Node.Property("MainPID");

        Assert.Equal("lattice", _machine.Shell($"stat --format %U /proc/{process}"));
        string[] status = _machine.Shell($"cat /proc/{process}/status").Split('\n');
        Assert.Contains("NoNewPrivs:\t1", status);
        Assert.Contains("CapBnd:\t0000000000000000", status);
        ProcessResult written = _machine.Run("env", "LC_ALL=C", "touch", $"/proc/{process}/root/var/backups/file");
        Assert.Contains("Read-only file system", written.Errors, StringComparison.Ordinal);

        _machine.Shell("systemctl kill --signal KILL lattice@1");
        Eventually.Holds(() => (Node.Restarts, Node.IsActive), seen => seen is (1, true), Timeout, () => Node.Journal);
    }

    [Fact]
    public void The_timers_check_the_health_make_a_backup_and_verify_the_archive()
    {
        _machine.Shell(
            """
            install -d -o lattice -g lattice /mnt/shared/lattice
            openssl rand -base64 32 | sudo install -m 640 -g lattice /dev/stdin /etc/lattice/archive.key
            edit /etc/lattice/node1.toml 'archive.target="/mnt/shared/lattice"' 'archive.key_file="/etc/lattice/archive.key"'
            """
        );
        _machine.Override("lattice@1.service", "[Service]\nReadWritePaths=/mnt/shared/lattice");
        StartNode();
        WaitForStatus("Archive: restorable until");

        RunTimer("lattice-health-check");
        RunTimer("lattice-weekly-maintenance");
        RunTimer("lattice-archive-verify");

        _machine.Shell("lattice backup verify /var/backups/latest/node1.tar.gz");
    }

    public void Dispose() => _machine.Dispose();

    private void StartNode()
    {
        _machine.Shell("systemctl enable --now lattice@1");
        WaitForStatus("Healthy");
        _machine.Shell("lattice put key value");
    }

    private void WaitForStatus(string text) =>
        Eventually.Holds(
            () => _machine.Run("lattice", "status"),
            status => status.Output.Contains(text, StringComparison.Ordinal),
            Timeout,
            () => Node.Journal
        );

    /// <summary>Enables a timer with an additional time that is due at once, and checks that its service succeeds.</summary>
    private void RunTimer(string name)
    {
        var service = new Service(_machine, $"{name}.service");
        _machine.Override($"{name}.timer", "[Timer]\nOnActiveSec=0\nAccuracySec=1ms");
        _machine.Shell($"systemctl enable --now {name}.timer");

        Eventually.Holds(() => service.Property("InactiveEnterTimestampMonotonic"), ended => ended != "0", Timeout, () => service.Journal);
        Assert.True(service.Property("Result") == "success", service.Journal);
    }
}

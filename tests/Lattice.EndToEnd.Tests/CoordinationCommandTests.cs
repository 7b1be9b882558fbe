using System.Text;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary><c>watch</c>, <c>lease</c>, <c>lock</c>, and transactions over slots.</summary>
[Collection(OneNode.Shared)]
[Full(Part.Commands)]
[Promise]
public sealed class CoordinationCommandTests(OneNode shared)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private readonly TestCluster _cluster = shared.Cluster;

    [Fact]
    public void A_watch_resumes_after_its_snapshot_and_sees_a_transaction_and_the_end_of_a_lease()
    {
        string lease = Run("lease", "grant", "1h");
        Run("put", "watched/a", "1", "--lease", lease);
        JsonElement[] snapshot =
        [
            .. Run("watch", "watched/", "--snapshot", "--json", "--limit", "2").Split('\n').Select(line => JsonElement.Parse(line)),
        ];
        const string Add = """{"then":[{"increment":{"key":"watched/n","by":5}},{"expire":{"key":"watched/a","ttl":"2h"}}]}""";
        Assert.EndsWith("watched/n\t5\n", _cluster.RunWithInput(Encoding.UTF8.GetBytes(Add), "txn").Output, StringComparison.Ordinal);
        Assert.Equal("renewed for 3600 s", Run("lease", "renew", lease));
        Run("lease", "revoke", lease);

        string changes = Run("watch", "watched/", "--after", $"{snapshot[1].GetProperty("token")}", "--previous", "--limit", "2");

        Assert.Equal("1", snapshot[0].GetProperty("value").GetString());
        Assert.Equal(["delete\twatched/a\t\t1", "put\twatched/n\t5"], changes.Split('\n').Order());
        Assert.Equal(1, _cluster.Run("put", "watched/a", "1", "--lease", lease).ExitCode);
        Assert.Equal(64, _cluster.Run("watch", "--after", "nonsense").ExitCode);
    }

    [Fact]
    public void A_lock_excludes_other_commands_until_its_command_has_ended()
    {
        using var holder = new NodeProcess(_cluster.Root, "lock", "job", "--ttl", "1h", "--", "sh", "-c", "echo held; exec sleep 300");
        Eventually.Holds(() => holder.Output, text => text.Contains("held", StringComparison.Ordinal), Timeout);
        Assert.Equal(1, _cluster.Run("lock", "job", "--wait", "0", "--", "true").ExitCode);

        holder.Terminate();

        Assert.Equal(143, holder.ExitCode);
        Assert.Equal(7, _cluster.Run("lock", "job", "--ttl", "1h", "--wait", "0", "--", "sh", "-c", "exit 7").ExitCode);
    }

    [Theory]
    [InlineData("HUP")]
    [InlineData("USR1")]
    [InlineData("TERM")]
    public void No_process_of_a_command_outlives_its_lock_after_a_signal(string signal)
    {
        string script = $"(sleep 300 >/dev/null 2>&1 & echo $!); kill -{signal} $PPID; exec sleep 300 >/dev/null 2>&1";

        // Under nohup, the tests and all their processes ignore SIGHUP.
        string[] lattice = ["--default-signal", $"LATTICE_ROOT={_cluster.Root}", LatticeBinary.Path];
        ProcessResult result = ProcessResult.OfTool("env", [.. lattice, "lock", signal, "--", "sh", "-c", script]);

        Assert.InRange(result.ExitCode, 129, 143);
        string status = $"/proc/{int.Parse(result.Output, System.Globalization.CultureInfo.InvariantCulture)}/cmdline";
        Assert.Empty(File.Exists(status) ? File.ReadAllText(status) : "");
    }

    [Theory]
    [InlineData("(setsid env -i sleep 300 & echo $!)")]
    // It has none of the marks, as under 'su -'. The guard learns of it within a second.
    [InlineData("(setsid env -i prlimit --locks=unlimited sleep 300 & echo $!); sleep 3")]
    public void No_process_of_a_command_outlives_a_killed_holder_of_the_lock(string daemon)
    {
        string script = $"PATH=/usr/bin:/bin; (sleep 300 & echo $!); {daemon}; env -i sleep 300 & echo $! $$ held; exec env -i sleep 300";
        string[] lattice = ["PATH=/none", $"LATTICE_ROOT={_cluster.Root}", LatticeBinary.Path];
        using var holder = NodeProcess.OfProgram("env", [.. lattice, "lock", $"killed-{daemon.Length}", "--", "/bin/sh", "-c", script]);
        string output = Eventually.Holds(() => holder.Output, text => text.Contains("held", StringComparison.Ordinal), Timeout);
        string[] processes = output.Split((char[])[' ', '\n'])[..4];
        Assert.Equal(processes, processes.Where(IsRunning));

        holder.Kill();

        Eventually.Holds(() => processes.Count(IsRunning), running => running == 0, Timeout);
    }

    [Fact]
    public void The_command_of_a_suspended_holder_ends_without_that_holder()
    {
        using var holder = new NodeProcess(
            _cluster.Root,
            "lock",
            "paused",
            "--ttl",
            "5s",
            "--",
            "sh",
            "-c",
            "echo $$ held; exec sleep 300"
        );
        string command = Eventually.Holds(() => holder.Output, text => text.Contains("held", StringComparison.Ordinal), Timeout).Split(' ')[
            0
        ];
        Assert.True(IsRunning(command));

        holder.Pause();

        Eventually.Holds(() => IsRunning(command), runs => !runs, Timeout);
        holder.Resume();
        Assert.True(holder.WaitForExit(Timeout));
        Assert.Equal(2, holder.ExitCode);
    }

    [Fact]
    public void The_command_of_a_lock_ends_when_its_pipe_is_closed() =>
        Assert.Equal("141", Run("lock", "pipe", "--", "bash", "-c", "yes | true; echo ${PIPESTATUS[0]}"));

    private static bool IsRunning(string process) =>
        File.Exists($"/proc/{process}/exe") && new FileInfo($"/proc/{process}/exe").LinkTarget is not null;

    private string Run(params string[] arguments)
    {
        ProcessResult result = _cluster.Run(arguments);
        result.AssertSucceeded();
        return result.Output.TrimEnd();
    }
}

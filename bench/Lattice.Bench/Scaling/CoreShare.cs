using System.Globalization;

namespace Lattice.Bench.Scaling;

/// <summary>A control group that limits one process to a share of a core, so that it stands for a machine. Needs root.</summary>
internal sealed class CoreShare : IDisposable
{
    // With the default of 100 ms, a process would stop for most of that time once it has used its share.
    private const int PeriodMicroseconds = 10_000;

    private const string Root = "/sys/fs/cgroup";

    private readonly string _folder;

    public CoreShare(int process, double share)
    {
        string name = $"lattice-bench-{process}";
        int quota = (int)(share * PeriodMicroseconds);
        if (File.Exists($"{Root}/cgroup.controllers"))
        {
            _folder = Directory.CreateDirectory(Path.Combine(Root, name)).FullName;
            Write("cpu.max", $"{quota} {PeriodMicroseconds}");
        }
        else
        {
            _folder = Directory.CreateDirectory(Path.Join(Root, "cpu", OwnGroup(), name)).FullName;
            Write("cpu.cfs_period_us", $"{PeriodMicroseconds}");
            Write("cpu.cfs_quota_us", $"{quota}");
        }

        Write("cgroup.procs", $"{process}");
    }

    /// <summary>Whether the process has ever had to wait because of its limit.</summary>
    public bool HasThrottled =>
        File.ReadLines(Path.Combine(_folder, "cpu.stat"))
            .Select(line => line.Split(' '))
            .Any(words => words is ["nr_throttled", var count] && long.Parse(count, CultureInfo.InvariantCulture) > 0);

    /// <summary>Removes the control group. Its process must have ended.</summary>
    public void Dispose() => Directory.Delete(_folder);

    private static string OwnGroup() =>
        File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':')).First(fields => fields[1].Split(',').Contains("cpu"))[2];

    private void Write(string file, string value) => File.WriteAllText(Path.Combine(_folder, file), value);
}

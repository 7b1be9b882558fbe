namespace Lattice.Exploration;

/// <summary>A simulator with the arguments that give a seed its meaning.</summary>
/// <param name="BatchSize">Seeds for one process. They take about half a minute, so that its start costs little.</param>
internal sealed record Mode(string Name, string Project, string[] Arguments, int BatchSize)
{
    private const string CoreProject = "Lattice.Simulation";
    private const string NodeProject = "Lattice.NodeSimulation";

    // With one seed at a time, a crash of the process belongs to the first seed that has no result.
    public static Mode Core { get; } = new("core", CoreProject, ["--parallel", "1"], 60) { RuleToBreak = "forget-session" };

    public static Mode Nodes { get; } = new("nodes", NodeProject, [], 15) { RuleToBreak = "unnamed-frames" };

    public static Mode Archive { get; } = new("archive", NodeProject, ["--archive"], 8);

    public static Mode ArchiveLife { get; } = new("archive-life", NodeProject, ["--archive-life"], 3);

    public static Mode Disasters { get; } = new("disasters", NodeProject, ["--disasters"], 15);

    public static Mode Standby { get; } = new("standby", NodeProject, ["--standby"], 10);

    public static Mode Withdrawals { get; } = new("withdrawals", NodeProject, ["--withdrawals"], 30);

    public static Mode Scale { get; } = new("scale", NodeProject, ["--scale", "18"], 1);

    public static IReadOnlyList<Mode> All { get; } =
    [
        Core,
        new("corrupt", CoreProject, [.. Core.Arguments, "--corrupt"], 60),
        new("corrupt-commands", CoreProject, [.. Core.Arguments, "--corrupt", "--only", "a command does something else on one node"], 60),
        new("old-data", CoreProject, [.. Core.Arguments, "--old-data"], 60),
        Nodes,
        Archive,
        ArchiveLife,
        Disasters,
        Standby,
        Withdrawals,
        Scale,
    ];

    /// <summary>The rule with which an exploration proves that this simulator can fail; null if another mode proves that.</summary>
    public string? RuleToBreak { get; init; }

    public Mode Breaking(string rule) => this with { Arguments = [.. Arguments, "--break", rule] };

    public string ReplayCommand(ulong seed)
    {
        IEnumerable<string> quoted = Arguments.Select(word => word.Contains(' ', StringComparison.Ordinal) ? $" \"{word}\"" : $" {word}");
        return $"dotnet run -c Release --project tests/{Project} -- --list {seed} --trace{string.Concat(quoted)}";
    }
}

using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Node.Standby;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>Prints the status of a standby.</summary>
internal static class StandbyStatusText
{
    /// <summary>Prints one node, or all. Returns the exit code.</summary>
    public static int Write(Shell shell, ClusterLocation location, SiteAnswer[] answers, int? only, bool json)
    {
        if (only is not null && Array.TrueForAll(answers, answer => answer.Node != only))
        {
            throw new CommandFailedException(ExitCodes.Usage, $"The standby has no node {only}.");
        }

        IEnumerable<SiteAnswer> shown = answers.Where(answer => only is null || answer.Node == only);
        var report = new StandbyReport(location.Name, [.. shown.Select(answer => StandbyNodeReport.Of(answer.Node, answer.Standby))]);
        shell.Out.WriteLine(
            json
                ? JsonSerializer.Serialize(report, CliJson.Indented.StandbyReport)
                : string.Join(Environment.NewLine, report.Describe(TimeProvider.System.GetUtcNow()))
        );
        return report.Health switch
        {
            ClusterHealth.Healthy => ExitCodes.Success,
            ClusterHealth.Degraded => ExitCodes.Negative,
            _ => ExitCodes.Unavailable,
        };
    }
}

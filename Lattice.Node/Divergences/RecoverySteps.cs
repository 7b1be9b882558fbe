using Lattice.Core.Disk;

namespace Lattice.Node.Divergences;

/// <summary>Tells an operator how this node comes back after a divergence. That depends on its settings, and on how it is hosted.</summary>
public sealed class RecoverySteps(NodeSettings settings, IDisk disk, TimeProvider time)
{
    private const string Fix = "Apply the suggested fix. 'lattice admin incidents' lists the incident, with the place of its report.";

    private readonly AutomaticRebuild _rebuild = new(settings, disk, time);
    private readonly DivergenceMark _mark = new(settings, disk);

    /// <summary>Returns the steps for the report; null if those of the operations manual apply.</summary>
    internal IReadOnlyList<string>? ForReport()
    {
        if (RebuildsItself())
        {
            return
            [
                $"Leave node {settings.Node} alone: it rebuilds itself from the other nodes, once a majority of them agrees.",
                Fix,
                $"When the node is back, acknowledge its rebuild: 'lattice admin acknowledge-rebuild {settings.Node}'.",
            ];
        }

        bool isUsual = settings.Cluster.Peers.Count > 1 && _mark.HasConfigurationFile;
        return isUsual
            ? null
            :
            [
                $"Do not restart node {settings.Node} yet.",
                Fix,
                $"Then {_mark.Remedy()}.",
                "Start it, and watch 'lattice status --verbose'.",
            ];
    }

    /// <summary>Returns why the node does not start, with the remedy.</summary>
    public string DescribeStop() =>
        settings.Verification.RebuildsOnDivergence && _rebuild.FindObstacle() is { } obstacle
            ? $"Node {settings.Node} does not rebuild itself, because {obstacle}. {_mark.DescribeRemedy()}"
            : _mark.DescribeRemedy();

    private bool RebuildsItself()
    {
        try
        {
            return _rebuild.IsAllowed;
        }
        catch (IOException)
        {
            // A failing disk must not prevent the attempt to write the report.
            return false;
        }
    }
}

using System.Diagnostics;
using System.Text;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Node.Settings;
using Lattice.Node.Standby;
using Lattice.Silo.Status;

namespace Lattice.Cli.Dev;

/// <summary>Demonstrates the loss of a site, the takeover by its standby, and the return of the lost nodes as the next standby.</summary>
internal sealed class StandbyDemo(DevCluster cluster, Shell shell) : Demo(cluster, shell.Out), IPromotionSite
{
    private const int Records = 1000;
    private const int Writers = 16;

    // The command waits longer by default. Here it is certain that the primary is lost.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private DevCluster _standby = null!;

    private string Source => RestoreDemo.TargetIn(Cluster.Root);

    private string KeyFile => RestoreDemo.KeyFileIn(Cluster.Root);

    private string StandbyRoot => Path.Combine(Cluster.Root, "standby");

    Task<SiteAnswer[]> IPromotionSite.AskNodesAsync(PromotionOrder? order, CancellationToken cancellation) =>
        SiteQuery.AskAsync(_standby.Location, order, cancellation);

    void IPromotionSite.Tell(string progress) => Show([progress]);

    Task IPromotionSite.ConfirmAsync(string warning, CancellationToken cancellation)
    {
        Show([warning]);
        return Task.CompletedTask;
    }

    protected override async Task<string> TourAsync(DevClient watch, ClusterView view, CancellationToken cancellation)
    {
        Require(
            view.Archive is not null && !Directory.Exists(StandbyRoot),
            $"The cluster in {Cluster.Root} was not made for this demonstration. Omit --root, or give an empty folder."
        );
        await using DevCluster standby = _standby = DevCluster.Create(StandbyRoot, Cluster.Nodes.Count, usualPorts: false, DescribeStandby);
        Say($"Starting a standby of {standby.Nodes.Count} nodes. It only reads the primary's archive in {Source}.");
        standby.StartAll();

        await using LatticeClient client = await ConnectToBothAsync(cancellation);
        var load = new DemoLoad(client, Records, Writers);
        await load.RunAsync(cancellation).WaitAsync(StepTimeout, cancellation);
        Say($"A client with the gateways of both sites has written {Records:N0} records.");
        Show(await WaitForStandbyAsync(standby, TimeProvider.System.GetUtcNow(), cancellation));

        await Task.WhenAll(Cluster.Nodes.Select(node => node.KillAsync()));
        Say("A disaster: killed all nodes of the primary. Running lattice admin promote --yes on the standby.");
        long began = Stopwatch.GetTimestamp();
        await PromoteAsync(cancellation);
        await client.PutAsync(Encoding.UTF8.GetBytes("after"), "the takeover"u8.ToArray(), cancellation: cancellation);
        Say($"The same client writes again, {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s after the command began.");
        Require(await load.CountMissingAsync(cancellation) == 0, "Some records are missing or differ after the takeover.");

        Say("The lost site returns. With the new archive as its [standby] source, it becomes the standby.");
        Return();
        Show(await WaitForStandbyAsync(Cluster, TimeProvider.System.GetUtcNow().AddSeconds(-5), cancellation));
        return $"the standby has taken over with all {Records:N0} records.";
    }

    private static async Task<IEnumerable<string>> WaitForStandbyAsync(
        DevCluster site,
        DateTimeOffset until,
        CancellationToken cancellation
    )
    {
        for (long began = Stopwatch.GetTimestamp(); ; await Task.Delay(PollInterval, cancellation))
        {
            SiteAnswer[] answers = await SiteQuery.AskAsync(site.Location, cancellation);
            var report = new StandbyReport(
                site.Location.Name,
                [.. answers.Select(answer => StandbyNodeReport.Of(answer.Node, answer.Standby))]
            );
            IEnumerable<string> lines = report.Describe(TimeProvider.System.GetUtcNow());
            if (report.Health == ClusterHealth.Healthy && report.Standby.All(node => node.DigestsMatchedUntil >= until))
            {
                return lines;
            }

            Require(Stopwatch.GetElapsedTime(began) < StepTimeout, $"The standby has not caught up:\n{string.Join('\n', lines)}");
        }
    }

    private Dictionary<string, object> DescribeStandby(string root) =>
        new(RestoreDemo.CreateArchive(root), StringComparer.Ordinal) { ["standby.source"] = Source, ["standby.key_file"] = KeyFile };

    private Task<LatticeClient> ConnectToBothAsync(CancellationToken cancellation)
    {
        var options = new LatticeClientOptions { ClusterName = Cluster.Location.Name, RequestTimeout = StepTimeout };
        Cluster.Location.Members.Concat(_standby.Location.Members).ToList().ForEach(member => options.Gateways.Add(member.Gateway));
        return LatticeClient.ConnectAsync(options, cancellation);
    }

    private async Task PromoteAsync(CancellationToken cancellation)
    {
        using IArchiveTarget source = TargetAddress.Open(Source);
        var root = new ArchiveRoot(new ObjectStore(source, TimeProvider.System, cancellation), () => ArchiveKeys.Load(KeyFile));
        var options = new PromotionOptions(Source, RestoreDemo.TargetIn(StandbyRoot), AtMs: null, Patience, Shell.Operator);
        await new Promoter(() => root, this, options, TimeProvider.System, Random.Shared).RunAsync(cancellation);
    }

    private void Return()
    {
        string table =
            $"[standby]\nsource = {SettingDefinition.Quote(RestoreDemo.TargetIn(StandbyRoot))}\n"
            + $"key_file = {SettingDefinition.Quote(RestoreDemo.KeyFileIn(StandbyRoot))}";
        foreach (string file in Cluster.Nodes.Select(node => node.ConfigurationFile))
        {
            File.WriteAllText(file, File.ReadAllText(file).Replace("[standby]", table, StringComparison.Ordinal));
        }

        Cluster.StartAll();
    }
}

using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Core.Reports;
using Lattice.Grains;
using Lattice.Node.Peers;
using Lattice.Node.Status;
using Lattice.Node.Verifiers;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Lattice.Silo.Configuration;
using Lattice.Silo.Peers;
using Lattice.Silo.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Divergences;

/// <summary>
/// With <c>[verification] on_divergence = "rebuild"</c>, does to a diverged node what an operator would do with
/// <c>clear-divergence</c>. The node then recovers like any node that has lost its data.
/// </summary>
internal sealed class AutomaticRebuild(NodeSettings settings, ILocalSiloDetails silo, ILoggerFactory loggers)
{
    private const string Who = "the node itself (on_divergence)";

    /// <summary>Whether the node would clear a divergence itself.</summary>
    public static bool IsAllowed(NodeSettings settings) => settings.Verification.RebuildsOnDivergence && Obstacle(settings) is null;

    /// <summary>Whether the node has stored a divergence that it tries to clear.</summary>
    public static bool IsDue(NodeSettings settings) => IsAllowed(settings) && DivergenceStartGuard.IsUncleared(settings);

    /// <summary>Archives the data of a diverged node, before anything opens it.</summary>
    /// <exception cref="UnclearedDivergenceException">The node has diverged, and must keep its data for now.</exception>
    public void ClearIfDiverged()
    {
        string data = settings.Storage.DataDirectory;
        using DataDirectoryLock? held =
            settings.Verification.RebuildsOnDivergence && Directory.Exists(data) ? DataDirectoryLock.Acquire(data) : null;
        if (held is null || !DivergenceStartGuard.IsUncleared(settings))
        {
            return;
        }

        if (Obstacle(settings) is { } obstacle)
        {
            throw new UnclearedDivergenceException(
                $"Node {settings.Node} does not rebuild itself, because {obstacle}. {DivergenceStartGuard.DescribeRemedy(settings)}"
            );
        }

        if (Task.Run(TryClearAsync).GetAwaiter().GetResult() is { } missing)
        {
            throw new UnclearedDivergenceException($"{missing} Nothing was changed.");
        }
    }

    /// <summary>Archives the data if a majority agrees. The caller has locked the data directory, and nothing in it is open.</summary>
    /// <returns>Why the data stays; null: it is archived.</returns>
    public async Task<string?> TryClearAsync()
    {
        if (await FindMissingMajorityAsync() is { } missing)
        {
            return $"Node {settings.Node} has diverged, and rebuilds itself once a majority agrees without it: {missing}. "
                + "See 'lattice status'.";
        }

        string data = settings.Storage.DataDirectory;
        var disk = new PhysicalDisk();
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        DivergenceReportFile.TryRead(disk, DivergenceStartGuard.PathOf(settings), out DivergenceReport? report, out _);

        // First, so that no crash lets a rebuild go unnoticed.
        new RebuildRecord(now, report?.Id ?? "unknown").Write(disk, data);
        ClearedDivergence.Save(settings, Who, now, report);
        DivergedDataArchive.MoveToArchive(data, now);
        return null;
    }

    private static string? Obstacle(NodeSettings settings) =>
        settings.Cluster.Peers.Count < 3 ? "fewer than three nodes have no majority without it"
        : RebuildRecord.Read(new PhysicalDisk(), settings.Storage.DataDirectory)?.IsRecent(TimeProvider.System.GetUtcNow()) == true
            ? "it has done so within the last day"
        : null;

    /// <summary>Returns what is missing; null if a peer sees an agreeing majority in all groups of this node.</summary>
    private async Task<string?> FindMissingMajorityAsync()
    {
        // The connections of the silo depend on the replicas, so these have only its encryption and its secret.
        IServiceCollection services = new ServiceCollection().AddSingleton(loggers).AddLogging().AddSingleton(TimeProvider.System);
        ConnectionGuards.AddTo(services, settings.Security);
        await using ServiceProvider provider = services.BuildServiceProvider();
        FrameConnector connector = ActivatorUtilities.CreateInstance<FrameConnector>(provider, silo);
        Outcome[] answers = await Task.WhenAll(
            settings
                .Cluster.Peers.Where(peer => peer.Id != settings.Node)
                .Select(peer =>
                    new PeerGreeting(settings.Cluster.Name, PeerGreeting.NoNode, peer.Id, settings.Self.Address, Asks: true).AskAsync(
                        connector,
                        [NetworkAddress.Parse(peer.Address).ToEndPoint()],
                        PeerRequest.ClusterStatus,
                        body: default,
                        TimeProvider.System,
                        CancellationToken.None
                    )
                )
        );
        return answers
            .Where(answer => answer.Kind == OutcomeKind.Done)
            .Select(answer => AgreeingMajority.FindGroupsWithout(CallCodec.Decode<ClusterStatus>(answer.Result), settings.Node))
            .MinBy(groups => groups.Count) switch
        {
            null => "no other node answers",
            [] => null,
            [var first, ..] => $"group {first} has none",
        };
    }
}

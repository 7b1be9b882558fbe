using System.Globalization;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Groups;
using Lattice.Core.Hosting;
using Lattice.Core.Maintenance;
using Lattice.Core.Replication;
using Lattice.Core.Upgrade;
using Lattice.Core.Verification;
using Lattice.Grains.Access;
using Lattice.Node.Backup;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Usage;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Calls;

/// <summary>Acts on this node for operations.</summary>
internal sealed partial class OperatorCalls(
    ILoggerFactory loggerFactory,
    ReplicaHost host,
    NodeTaskRunner tasks,
    BackupService backups,
    INodeCredentials credentials,
    LocalUsage usage,
    NodeInfo node,
    PeerDirectory peers,
    IHostApplicationLifetime lifetime
) : IOperatorCalls
{
    // Shorter than the timeout of the caller.
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromSeconds(8);

    private ILogger Logger { get; } = loggerFactory.CreateLogger("Lattice.Operations");

    private IMembershipDatabase? Database => peers.Database;

    public ValueTask<NodeTask> Snapshot(Guid id) => ValueTask.FromResult(tasks.Run(id, progress =>
            {
                if (
                    host.Status()
                        .Replicas.FirstOrDefault(r =>
                            r.Verification is VerificationState.Arbitrating or VerificationState.NoMajority or VerificationState.Diverged
                        ) is
                    { } disputed
                )
                {
                    throw new NodeTaskFailedException(
                        $"Its replica of group {disputed.Group} differs from the others, so it keeps its existing snapshots. "
                            + "See 'lattice status --verbose' and 'lattice admin incidents'."
                    );
                }

                WrittenSnapshot written = host.Administration.WriteSnapshot(progress)
                    ?? throw new NodeTaskFailedException(
                        "One of its groups did not respond within 10 s: the node is too busy, or shutting down. "
                            + "Try again, or write the snapshot on another node."
                    );
                return new SortedDictionary<string, string>(StringComparer.Ordinal)
                {
                    ["path"] = written.Path,
                    ["bytes"] = Text(written.Bytes),
                    ["appliedIndex"] = Text(written.Number),
                    ["appliedIndexes"] = string.Join(' ', written.Applied.Select(Text)),
                };
            }));

    public ValueTask<NodeTask> CompactLog(Guid id, long keep) => ValueTask.FromResult(tasks.Run(id, _ =>
            {
                CompactedLog compacted = host.Administration.CompactLog((ulong)keep);
                return new SortedDictionary<string, string>(StringComparer.Ordinal)
                {
                    ["freedBytes"] = Text(compacted.FreedBytes),
                    ["removedSegments"] = Text(compacted.RemovedSegments),
                    ["droppedEntries"] = Text(compacted.Groups.Aggregate(0UL, (sum, group) => sum + group.Dropped)),
                    ["keptEntries"] = Text(compacted.Groups.Aggregate(0UL, (sum, group) => sum + group.Kept)),
                };
            }));

    public ValueTask<NodeTask> Backup(Guid id) => ValueTask.FromResult(backups.GetProgress(id));

    public async ValueTask<NodeTask?> CancelTask(Guid id) => tasks.Cancel(id) ?? await backups.CancelAsync(id);

    public ValueTask<NodeMembership> Membership()
    {
        HostStatus status = host.Status();
        return ValueTask.FromResult(
            new NodeMembership
            {
                Node = status.Identity.Node,
                Incarnation = status.Identity.IncarnationIn(SystemCatalog.Group),
                PreferredLeader = host.Preference.Node,
                Registered = host.Registry.Addresses.ToDictionary(),
                Groups = [.. status.Replicas.Select(replica => GroupObservation.Describe(replica, host.Placement.UsageOf(replica.Group)))],
                Level = status.Level,
                NewestLevel = FeatureLevels.Newest,
                Version = node.Version,
                Zone = node.Settings.Zone,
                Workers = node.Settings.Performance.WorkerThreads,
                UsableBytes = status.DiskFull ? 0 : status.Volume.FreeBytes - status.Volume.ReserveBytes,
                CannotWrite = status.CannotWrite,
                HasDatabase = Database is not null,
                UsesDatabase = Database?.IsInUse == true,
            }
        );
    }

    public async ValueTask<bool> PreferLeader(int node) => await host.Administration.PreferLeaderAsync(node) == OutcomeKind.Done;

    public async ValueTask<bool> Register(int node, string address) =>
        await host.Administration.RegisterAsync(node, address.Length > 0 ? address : null) == OutcomeKind.Done;

    public async ValueTask<bool> RaiseLevel() => await host.Administration.RaiseLevelAsync() == RaiseOutcome.Done;

    public async ValueTask<string?> MoveMembership(bool toDatabase)
    {
        if (Database is not { } database)
        {
            return "its configuration file names no database.";
        }

        using var deadline = new CancellationTokenSource(MoveTimeout);
        try
        {
            await database.MoveAsync(toDatabase, deadline.Token);
            return null;
        }
        catch (Exception e)
        {
            return e.Message;
        }
    }

    public ValueTask<IReadOnlyList<TokenRecord>?> Tokens() =>
        ValueTask.FromResult<IReadOnlyList<TokenRecord>?>(credentials.Tokens?.ToArray());

    public ValueTask<TokenUsageReport> Usage(uint[] groups) => ValueTask.FromResult(usage.Measure(groups));

    public ValueTask TransferLeadership(uint group, int to)
    {
        host.Administration.TransferLeadership(group, to);
        return ValueTask.CompletedTask;
    }

    public async ValueTask ChangeMembers(uint group, MembershipStep change, int node, ulong incarnation)
    {
        // The caller verifies the membership afterwards, because even an accepted proposal can be lost with its leader.
        await host.Administration.ChangeMembersAsync(
            group,
            change switch
            {
                MembershipStep.Learn => ConfigurationChange.Learner(node, incarnation),
                MembershipStep.Remove => ConfigurationChange.Remove(node),
                _ => ConfigurationChange.Readmit(node),
            }
        );
    }

    public ValueTask Leave(string who)
    {
        LogLeaves(Logger, who);
        lifetime.StopApplication();
        return ValueTask.CompletedTask;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This node was removed from the cluster by {Who} and stops. "
            + "It cannot rejoin by a restart; 'lattice admin add-node' adds it again"
    )]
    private static partial void LogLeaves(ILogger logger, string who);

    private static string Text<T>(T number)
        where T : IFormattable => number.ToString(format: null, CultureInfo.InvariantCulture);
}

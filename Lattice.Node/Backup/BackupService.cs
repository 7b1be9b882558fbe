using System.Globalization;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Maintenance;
using Lattice.Core.Replication;
using Lattice.Core.Verification;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Backup;

/// <summary>Streams backups of this node to clients, one at a time.</summary>
internal sealed partial class BackupService(
    NodeInfo node,
    ReplicaHost host,
    BackupHistory history,
    BackgroundWork background,
    TimeProvider time,
    ILogger<BackupService> logger
) : IAsyncDisposable
{
    private static readonly IReadOnlyDictionary<string, string> NoFacts = new Dictionary<string, string>(StringComparer.Ordinal);

    private static readonly TimeSpan LongestCatchUp = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Opening? _opening;
    private BackupStream? _current;
    private bool _canRestoreCluster;

    // Logs and journals the start of the current backup; null once that is done.
    private Action? _recordStart;

    private sealed record Opening(Guid Id, string Who, DateTimeOffset Began, Task<BackupTicket> Ticket);

    /// <summary>Starts a backup.</summary>
    /// <param name="id">Id of the backup. Idempotent for the same id.</param>
    /// <param name="who">Caller, for the log.</param>
    /// <param name="groups">The groups that this node contributes to a backup of the cluster; null: a backup of the node.</param>
    public async ValueTask<BackupTicket> OpenAsync(Guid id, string who, uint[]? groups = null)
    {
        Task<BackupTicket> ticket;
        lock (_gate)
        {
            bool isRunning = _opening is { Ticket.IsCompleted: false } || _current is { IsAbandoned: false };
            if (isRunning && _opening!.Id != id)
            {
                return new BackupTicket
                {
                    Refusal =
                        $"A backup of node {node.Node} has been running since {_opening.Began:HH:mm:ss} UTC, for {_opening.Who}. "
                        + $"Wait until it ends; if its client has disconnected, it ends within {Timeout} s.",
                };
            }

            if (_opening?.Id != id)
            {
                _opening = new Opening(id, who, time.GetUtcNow(), BeginAsync(id, who, groups, _current));
            }

            ticket = _opening.Ticket;
        }

        return await ticket;
    }

    private string EndedMessage =>
        $"Node {node.Node} has ended this backup: the client requested no part for {Timeout} s, "
        + "an operator cancelled it, or the node was restarted. Start a new backup.";

    private static string Timeout => BackupStream.Timeout.TotalSeconds.ToString(CultureInfo.InvariantCulture);

    private async Task<BackupTicket> BeginAsync(Guid id, string who, uint[]? groups, BackupStream? abandoned)
    {
        if (!host.Catalog.IsBootstrapped)
        {
            return new BackupTicket
            {
                Refusal = $"Node {node.Node} has no data yet. Wait until 'lattice status' shows it as ready, or back up another node.",
            };
        }

        // A node that is cut off is backed up as it is. Its ticket says so.
        HashSet<uint> current = await CatchUpAsync(groups);
        NodeSnapshot? snapshot = await host.Administration.TakeSnapshotAsync();
        if (abandoned is not null)
        {
            await abandoned.DisposeAsync();
        }

        if (snapshot is null)
        {
            return new BackupTicket
            {
                Refusal =
                    $"Node {node.Node} is too busy to take a snapshot: one of its groups did not respond within 10 s, "
                    + "or is behind a move of slots. Try again, or back up another node.",
            };
        }

        if (groups is not null)
        {
            snapshot.Retain(groups);
        }

        var ticket = new BackupTicket
        {
            Number = snapshot.Info.Number,
            TakenAt = DateTimeOffset.FromUnixTimeMilliseconds((long)snapshot.Info.CreatedMs),
            Cluster = snapshot.Info.ClusterName,
            ClusterId = snapshot.Info.ClusterId,
            Version = node.Version,
            Groups = Describe(snapshot),
            EstimatedBytes = snapshot.Groups.Sum(group => host.Placement.UsageOf(group.Group).Bytes),
            MayBeOutdated = !snapshot.Groups.All(group => current.Contains(group.Group)),
            MissingGroups = snapshot.Coverage.Missing.ToArray(),
            Layouts = groups is null ? [] : snapshot.Groups.Select(g => snapshot.Coverage.Layouts[g.Group]).ToArray(),
        };
        lock (_gate)
        {
            _current = new BackupStream(id, snapshot, background, time, host.ReportFatal);
            _canRestoreCluster = !ticket.MayBeOutdated && (groups is not null || ticket.MissingGroups.Count == 0);
            _recordStart = () =>
            {
                LogBegun(ticket.Number, who);
                history.RecordStart(id, who);
            };
        }

        // A backup of the cluster discards snapshots until those of all nodes fit together. It starts with its first read.
        if (groups is null)
        {
            RecordStart();
        }

        return ticket;
    }

    /// <summary>
    /// Brings the replicas up to date with linearizable reads, and returns the groups whose read has succeeded. Only that proves a replica
    /// to be current. Its index does not: a history that the cluster has abandoned may be longer than the present one.
    /// </summary>
    private async Task<HashSet<uint>> CatchUpAsync(uint[]? chosen)
    {
        Dictionary<uint, Task<Outcome>> reads = host
            .Catalog.Groups.Select(group => group.Id)
            .Prepend(SystemCatalog.Group)
            .Where(group => chosen is null || chosen.Contains(group))
            .ToDictionary(group => group, group => host.QueryAsync(group, QueryBatch.EncodeGets([]), linearizable: true));
        await Task.WhenAll(reads.Values).WaitAtMostAsync(LongestCatchUp, time);

        var current = new HashSet<uint>();
        foreach ((uint group, Task<Outcome> read) in reads)
        {
            if (read.IsCompleted && (await read).Kind == OutcomeKind.Done)
            {
                current.Add(group);
            }
        }

        return current;
    }

    /// <summary>Returns the progress or the result of a backup.</summary>
    public NodeTask GetProgress(Guid id)
    {
        BackupStream? stream = Find(id);
        return history.Find(id)
            ?? (
                stream is { IsAbandoned: false }
                    ? new NodeTask(IsDone: false, Failure: null, stream.Bytes, NoFacts)
                    : new NodeTask(IsDone: true, EndedMessage, 0, NoFacts)
            );
    }

    public ValueTask<BackupPart> ReadAsync(Guid id, long number)
    {
        if (Find(id) is not { } stream)
        {
            return ValueTask.FromResult(new BackupPart([], IsLast: true, EndedMessage));
        }

        RecordStart();
        return stream.ReadAsync(number);
    }

    public async ValueTask CloseAsync(Guid id, bool isWhole)
    {
        if (Find(id) is not { } stream)
        {
            return;
        }

        // Recorded in the history before the stream is removed, so that a concurrent lookup finds the backup in one of them.
        history.RecordEnd(
            id,
            stream.Bytes,
            isWhole ? null : "The backup was cancelled, or its client disconnected. The target file is unchanged. Start a new backup."
        );
        if (isWhole && _canRestoreCluster)
        {
            history.RecordSuccess();
        }

        string who;
        lock (_gate)
        {
            who = _opening!.Who;
            _current = null;
        }

        if (isWhole)
        {
            LogDone(stream.Bytes, who);
        }
        else if (_recordStart is null)
        {
            LogGivenUp(stream.Bytes, who);
        }

        await stream.DisposeAsync();
    }

    /// <summary>Cancels a running backup and returns its result; null if the backup is unknown.</summary>
    public async ValueTask<NodeTask?> CancelAsync(Guid id)
    {
        await CloseAsync(id, isWhole: false);
        return history.Find(id);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_current is { } open)
        {
            await open.DisposeAsync();
        }
    }

    private void RecordStart() => Interlocked.Exchange(ref _recordStart, null)?.Invoke();

    private BackupStream? Find(Guid id)
    {
        lock (_gate)
        {
            return _current is { } stream && stream.Id == id ? stream : null;
        }
    }

    private List<BackupGroup> Describe(NodeSnapshot snapshot)
    {
        Dictionary<uint, VerificationState> verified = host.Status().Replicas.ToDictionary(r => r.Group, r => r.Verification);
        return
        [
            .. snapshot.Groups.Select(g => new BackupGroup(
                g.Group,
                g.Metadata.Position.Index,
                g.Metadata.Position.Term,
                verified.GetValueOrDefault(g.Group) == VerificationState.Agrees
            )),
        ];
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Backup {Number} started for {Who}")]
    private partial void LogBegun(ulong number, string who);

    [LoggerMessage(Level = LogLevel.Information, Message = "Backup of {Bytes} bytes completed and verified, for {Who}")]
    private partial void LogDone(long bytes, string who);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Backup aborted by {Who} after {Bytes} bytes")]
    private partial void LogGivenUp(long bytes, string who);
}

using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Histories;
using Lattice.Core.Replay;
using Lattice.Core.Replication;
using Lattice.Core.Storage;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Settings;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Standby;

/// <summary>
/// Runs a node as part of a standby, until its data directory is that of an ordinary node (<c>docs/internals/standby.md</c>). The nodes of
/// a standby do not talk to each other. All that they have to agree on is in the source.
/// </summary>
public sealed class StandbyNode : IAsyncDisposable
{
    private readonly NodeInfo _node;
    private readonly StandbyDevices _devices;
    private readonly StandbyLog _log;
    private readonly StandbyDirectory _directory;
    private readonly StandbyReplica _replica;
    private IDirectoryLock? _held;
    private volatile StandbyStatus _status = null!;
    private volatile SystemValue _tokens = SystemValue.None;
    private string _tokenNames = "";
    private string? _haltCause;
    private long? _peersAskedAt;

    public StandbyNode(NodeInfo node, StandbyDevices devices, ILogger logger)
    {
        (_node, _devices, _log, _directory) = (node, devices, new StandbyLog(logger), new StandbyDirectory(devices));
        _replica = new StandbyReplica(node, _directory, devices, _log);
    }

    private enum Next
    {
        Pause,
        Continue,
        TakeOver,
        Join,
    }

    /// <summary>Any thread, after <see cref="Open"/>.</summary>
    public StandbyStatus Status => _status;

    /// <summary>Tells a client why it gets no answer.</summary>
    public string Notice =>
        $"Node {_node.Node} belongs to a standby of the cluster '{_node.ClusterName}', and serves no reads or writes. "
        + "Use the primary. If that is lost, an operator runs 'lattice admin promote' on the standby.";

    /// <summary>The access tokens of the primary. Any thread.</summary>
    internal SystemValue Tokens => _tokens;

    private StandbyPolicy Policy => _node.Standby!;

    /// <summary>Whether a node starts as a standby. One with the data of a cluster serves it, until a promotion ends its history.</summary>
    public static bool IsDue(NodeInfo node, IDisk disk) =>
        node.Standby is not null
        && (StandbyFile.Exists(disk, node.DataDirectory) || !StandbyDirectory.HasDataOfNode(disk, node.DataDirectory));

    /// <summary>Returns the folders with data that a node had as part of a former primary, the oldest first.</summary>
    public static string[] ListFormerData(IDisk disk, string directory) =>
        [
            .. from name in disk.Directories.List(directory)
            where name.StartsWith(StandbyDirectory.FormerPrefix, StringComparison.Ordinal)
            select Path.Combine(directory, name),
        ];

    /// <summary>Locks and opens the data directory.</summary>
    /// <param name="abandoned">Why the node has refused to start with the data that it has; null if it has not.</param>
    public void Open(AbandonedHistoryException? abandoned)
    {
        _devices.Disk.CreateDirectory(_node.DataDirectory);
        _held = _devices.Disk.Directories.Lock(_node.DataDirectory);
        _directory.Open(abandoned);
        if (_directory.File.Former is { HasLaterWrites: true } former)
        {
            _log.KeepsFormerData(Path.Combine(_node.DataDirectory, former.Folder), _node.Node);
        }

        _haltCause = HaltReport.ReadCause(_devices.Disk, _node.DataDirectory);
        _log.Begins(Policy.Source.Address);
        Publish(source: null, failure: null);
    }

    /// <summary>Follows the source. Returns when the node is promoted, or its peers are a running cluster.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        Next next = _directory.File.Seal is null ? await FollowAsync(stopping) : Next.TakeOver;
        await _replica.DisposeAsync();
        if (next == Next.TakeOver)
        {
            _log.IsPromoted(_directory.File.Seal!.History!.ToString());
            _directory.TakeOver();
        }
        else
        {
            _log.Joins();
            _directory.Discard();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _replica.DisposeAsync();
        _held?.Dispose();
    }

    private async Task<Next> FollowAsync(CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        IArchiveTarget? target = null;
        SourceWatch? source = null;
        try
        {
            while (true)
            {
                Next next = await TryStepAsync(
                    () =>
                    {
                        target ??= Policy.Source.OpenTarget();
                        var root = new ArchiveRoot(new ObjectStore(target, _devices.Time, ended.Token), Policy.Source.LoadKeys);
                        return source ??= new SourceWatch(root, Policy, _devices.Time);
                    },
                    stopping
                );
                if (next is Next.TakeOver or Next.Join)
                {
                    return next;
                }

                // A promotion waits for each step of the node.
                TimeSpan pause = _status.Request is null ? Policy.Source.Pause : Policy.Source.Pause / 5;
                await Task.Delay(next == Next.Continue ? TimeSpan.Zero : pause, _devices.Time, stopping);
            }
        }
        finally
        {
            await ended.CancelAsync();
            target?.Dispose();
        }
    }

    private async Task<Next> TryStepAsync(Func<SourceWatch> connect, CancellationToken stopping)
    {
        SourceWatch? source = null;
        string? failure = null;
        try
        {
            source = connect();
            await source.RenewAsync(_directory.File.Self, _replica.IsUnsettled && _haltCause is null);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // Whatever the target's SDK throws, the node goes on.
            failure = $"Node {_node.Node} cannot read {Policy.Source.Address}: {e.Message}";
        }

        Next next = Next.Pause;
        try
        {
            next = await StepAsync(source, isRenewed: failure is null);
        }
        catch (Exception e) when (e is ReplayException or StateDivergenceException)
        {
            Halt(e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or StateEngineException or CatalogFormatException)
        {
            failure = $"Node {_node.Node} cannot follow {Policy.Source.Address}: {e.Message}";
            if (
                e
                is DiskFullException
                    or DiskFailedException
                    or StateEngineException
                    or CatalogFormatException
                    or UnauthorizedAccessException
            )
            {
                _replica.Close();
            }
        }

        Publish(source, failure);
        return next;
    }

    private async Task<Next> StepAsync(SourceWatch? source, bool isRenewed)
    {
        if (_directory.File.Cut is { } cut)
        {
            return isRenewed ? await AwaitSealAsync(cut, source!) : Next.Pause;
        }

        if (await ArePeersRunningAsync(source?.Survey))
        {
            return Next.Join;
        }

        if (_haltCause is not null)
        {
            return Next.Pause;
        }

        _replica.Open();
        if (!isRenewed)
        {
            return Next.Pause;
        }

        if (await _replica.ReplayAsync(source!))
        {
            return Next.Continue;
        }

        if (source!.IsClosed && _replica.Follower is { } follower && FindObstacle(source.Request) is null)
        {
            GetReady(follower, source.Request!);
        }

        await _replica.RenewAsync(source);
        return Next.Pause;
    }

    private void GetReady(Follower follower, PromotionRequest request)
    {
        if (follower.TryCut(request, _replica.IsCurrent) is { } cut)
        {
            _directory.Save(_directory.File with { Cut = cut });
            _log.IsReady(Moment.Text(cut.UntilMs));
        }
    }

    /// <summary>The state stays as it is while the command may still write a seal for it.</summary>
    private async Task<Next> AwaitSealAsync(StandbyCut cut, SourceWatch source)
    {
        SourceSurvey survey = source.Survey;
        if (survey.NextNumber <= cut.Seal)
        {
            return Next.Pause;
        }

        TimelineHeader? header = survey.Timelines.FirstOrDefault(timeline => timeline.Number == cut.Seal)?.Header;
        if (header is { Promotion: not null, History.Branches: [.., var branch] } && branch.Participants.Contains(_directory.File.Self))
        {
            if ((await source.ReadWithdrawalsAsync(header.ClusterId)).List is { } withdrawals)
            {
                _directory.Keep(withdrawals);
            }

            _directory.Save(_directory.File with { Seal = header });
            return Next.TakeOver;
        }

        _replica.Close();
        _directory.Save(_directory.File with { Cut = null });
        _peersAskedAt = null;
        return Next.Continue;
    }

    /// <summary>The node has missed the promotion of its site, or replaces a node of the primary.</summary>
    private async Task<bool> ArePeersRunningAsync(SourceSurvey? survey)
    {
        if (_peersAskedAt is { } last && _devices.Time.GetElapsedTime(last) < Policy.Source.Interval)
        {
            return false;
        }

        _peersAskedAt = _devices.Time.GetTimestamp();
        Outcome[] answers = await PeerGreeting.AskAllAsync(_node.Settings, _devices.Peers, PeerRequest.History, default, _devices.Time);
        return answers
            .Where(answer => answer is { Kind: OutcomeKind.Done, Result.Length: sizeof(ulong) })
            .Select(answer => BitConverter.ToUInt64(answer.Result.Span))
            .Any(history => !_directory.File.Ended.Contains(history) && survey?.Ends(history) != true);
    }

    private void Halt(string cause)
    {
        _haltCause = cause;
        Follower? follower = _replica.Follower;
        var report = new HaltReport(
            _devices.Time.GetUtcNow(),
            Policy.Source.Address,
            History.Format(_directory.File.State?.Timeline.Id ?? 0),
            follower?.NextSegment ?? 0,
            Moment.ToTime(follower?.MatchedMs ?? 0),
            cause
        );
        _replica.Close();
        _log.Halts(DescribeHalt());
        report.Save(_devices.Disk, _node.DataDirectory);
    }

    private string DescribeHalt() =>
        $"Node {_node.Node} has halted, because its replay differs from the primary. {_haltCause} The report is "
        + $"{HaltReport.PathIn(_node.DataDirectory)}. If 'lattice archive verify' fails too, run 'lattice archive snapshot' on the "
        + $"primary. Otherwise check this machine. Then stop the node, move {_node.DataDirectory} aside, and start it.";

    private string? FindObstacle(PromotionRequest? request)
    {
        if (_replica.Follower is not { } follower)
        {
            return null;
        }

        SecuritySettings security = _node.Settings.Security;
        string[] missing = security.AllowsDowngrade ? [] : [.. Protection.Decode(follower.State.Protections).Except(_node.Protections)];
        ulong reachedMs = _directory.File.State!.ReachedMs;
        return follower switch
        {
            { History: null } =>
                "The primary runs a version before 0.6.0, or has not finalized that upgrade, so it would not notice a promotion. "
                    + "Upgrade it first.",
            _ when missing.Length > 0 => $"The primary requires {string.Join(" and ", missing)} in [security], so node {_node.Node} would "
                + "not start after a promotion. Add that to its configuration, and restart it.",
            _ when request?.AtMs < reachedMs => $"Node {_node.Node} has replayed the writes until {Moment.Text(reachedMs)} already.",
            _ => null,
        };
    }

    private string? DescribeFormerData() =>
        _directory.File.Former is null && ListFormerData(_devices.Disk, _node.DataDirectory) is [_, ..] kept
            ? $"Node {_node.Node} keeps writes that the primary may lack, in {string.Join(" and ", kept)}. Print them with "
                + $"'lattice admin export-abandoned {_node.Node} --data-dir FOLDER', and then delete the folder."
            : null;

    private void Publish(SourceWatch? source, string? failure)
    {
        StandbyFile file = _directory.File;
        Follower? follower = _replica.Follower;
        StandbyPhase phase = file switch
        {
            _ when _haltCause is not null => StandbyPhase.Halted,
            { Cut: not null } => StandbyPhase.Ready,
            { State: not null } => StandbyPhase.Following,
            _ => StandbyPhase.Loading,
        };
        string? problem = phase switch
        {
            StandbyPhase.Halted => DescribeHalt(),
            StandbyPhase.Ready => failure,
            _ => failure ?? (source?.Survey is { } survey ? _replica.FindProblem(survey) : null),
        };
        if (follower?.State.Tokens is { } tokens && tokens != _tokens)
        {
            (_tokens, _tokenNames) = (tokens, TokenNames.OfValid(ClusterTokens.Decode(tokens.Value).All, _devices.Time.GetUtcNow()));
        }

        _status = new StandbyStatus(file.Self, Policy.Source.Address, Policy.Delay)
        {
            IsInsecure = _node.Settings.Security.IsInsecure,
            Phase = phase,
            UntilMs = file.Cut?.UntilMs ?? follower?.UntilMs ?? file.Checkpoint.UntilMs,
            MatchedMs = follower?.MatchedMs ?? file.Checkpoint.MatchedMs,
            ReachedMs = file.State?.ReachedMs ?? 0,
            Timeline = _replica.IsCurrent ? file.State!.Timeline.Id : 0,
            NextSegment = follower?.NextSegment ?? file.Checkpoint.NextSegment,
            LoadedBytes = _replica.LoadedBytes,
            Request = source?.Request,
            Cut = file.Cut,
            ValidTokens = _tokenNames,
            Level = follower?.State.Level ?? 0,
            Problem = problem ?? DescribeFormerData(),
            Obstacle = phase == StandbyPhase.Following ? FindObstacle(source?.Request) : null,
        };
        _log.Report(problem ?? _status.Obstacle, _devices.Time);
    }
}

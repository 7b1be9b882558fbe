using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Histories;
using Lattice.Core.Replay;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Standby;

/// <summary>
/// Runs a node as part of a standby, until its data directory is that of an ordinary node (<c>docs/internals/standby.md</c>). The nodes of
/// a standby only check that they reach each other. They agree through the source, and through the command that promotes them.
/// </summary>
public sealed class StandbyNode : IAsyncDisposable
{
    private readonly NodeInfo _node;
    private readonly StandbyDevices _devices;
    private readonly StandbyLog _log;
    private readonly StandbyDirectory _directory;
    private readonly StandbyReplica _replica;
    private readonly StandbyReadiness _readiness;
    private readonly ReceivedOrders _orders;
    private volatile StandbyStatus _status = null!;
    private volatile SystemValue _tokens = SystemValue.None;
    private string _tokenNames = "";
    private string? _haltCause;
    private PromotionOrder? _order;
    private TimelineHeader? _lastSeen;

    internal StandbyNode(NodeInfo node, StandbyDevices devices)
    {
        (_node, _devices, _log, _directory) = (node, devices, new StandbyLog(devices.Logger), new StandbyDirectory(devices));
        _replica = new StandbyReplica(node, _directory, devices, _log);
        (_readiness, _orders) = (
            new StandbyReadiness(node, devices, _replica),
            new ReceivedOrders(Policy.Source.LongestPause, devices.Time)
        );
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

    /// <summary>The same for a client that may not see the status.</summary>
    internal string NoticeWithoutRights =>
        $"Node {_node.Node} belongs to a standby of the cluster '{_node.ClusterName}', and serves no reads or writes. "
        + "It shows no status, because the token is missing, unknown, expired or revoked, or has no role.";

    /// <summary>The access tokens of the primary. Any thread.</summary>
    internal SystemValue Tokens => _tokens;

    /// <summary>Any thread.</summary>
    internal VolumeSpace Space => _readiness.Space;

    private StandbyPolicy Policy => _node.Standby!;

    /// <summary>Whether a node starts as a standby. One with the data of a cluster serves it, until a promotion ends its history.</summary>
    internal static bool IsDue(NodeInfo node, IDisk disk) =>
        node.Standby is not null
        && (StandbyFile.Exists(disk, node.DataDirectory) || !StandbyDirectory.HasDataOfNode(disk, node.DataDirectory));

    /// <summary>Returns the folders with data that a node had as part of a former primary, the oldest first.</summary>
    public static string[] ListFormerData(IDisk disk, string directory) =>
        [
            .. from name in disk.Directories.List(directory)
            where name.StartsWith(StandbyDirectory.FormerPrefix, StringComparison.Ordinal)
            select Path.Combine(directory, name),
        ];

    /// <summary>Opens the data directory, which the caller has locked.</summary>
    /// <param name="abandoned">Why the node has refused to start with the data that it has; null if it has not.</param>
    internal void Open(AbandonedHistoryException? abandoned)
    {
        _directory.Open(abandoned);
        if (_directory.File.Former is { HasLaterWrites: true } former)
        {
            _log.KeepsFormerData(Path.Combine(_node.DataDirectory, former.Folder), _node.Node);
        }

        _haltCause = HaltReport.ReadCause(_devices.Disk, _node.DataDirectory);
        _log.Begins(Policy.Source.Address);
        Publish(source: null, failure: null, lacksSource: false);
    }

    /// <summary>Follows the source. Returns when the node is promoted, or its peers are a running cluster.</summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        Next next = _directory.File.Seal is null ? await FollowAsync(stopping) : Next.TakeOver;
        await _replica.DisposeAsync();
        if (next == Next.TakeOver)
        {
            TakeOver();
        }
        else
        {
            _log.Joins();
            _directory.Discard();
        }
    }

    /// <summary>Takes the order of an operator with the role <c>admin</c>. Any thread.</summary>
    internal void Obey(PromotionOrder order) => _orders.Add(order);

    public ValueTask DisposeAsync() => _replica.DisposeAsync();

    private void TakeOver()
    {
        _log.IsPromoted(_directory.File.Seal!.History!.ToString());
        try
        {
            _directory.TakeOver();
        }
        catch (StateDivergenceException e)
        {
            throw new NodeStartException(
                $"Node {_node.Node} was promoted, but its stored rows are damaged. {e.Message} If other nodes of this site serve, move "
                    + $"{_node.DataDirectory} aside, and start the node. Otherwise stop the nodes of both sites, and run "
                    + "'lattice restore N --at latest --replace-promoted' for each node of the former primary.",
                e
            );
        }
    }

    private async Task<Next> FollowAsync(CancellationToken stopping)
    {
        await using var link = new SourceLink(_node, _readiness.Primary, _devices.Time, stopping);
        try
        {
            while (true)
            {
                Next next = await TryStepAsync(link);
                if (next is Next.TakeOver or Next.Join)
                {
                    return next;
                }

                // A promotion waits for each step of the node.
                TimeSpan pause = _order is null ? Policy.Source.Pause : Policy.Source.Pause / 5;
                await _orders.WaitAsync(next == Next.Continue ? TimeSpan.Zero : pause, stopping);
            }
        }
        finally
        {
            await _readiness.StopAsync();
        }
    }

    private async Task<Next> TryStepAsync(SourceLink link)
    {
        // The order first: the replay has to see all that was in the source when it was given.
        PromotionOrder? received = _orders.Find(_directory.File.Self);
        (SourceWatch? source, string? failure) = await TryRenewAsync(link, received);
        bool lacksSource = failure is not null || source!.Survey is { Current: null, Seal: null };
        Next next = Next.Pause;
        try
        {
            await AdoptAsync(received, source?.Survey);
            await _readiness.ContinueAsync();
            next = await StepAsync(source, isRenewed: failure is null);
        }
        catch (Exception e) when (e is ReplayException or StateDivergenceException or DamagedRowsException)
        {
            await HaltAsync(e is DamagedRowsException ? e.Message : $"Its replay differs from the primary. {e.Message}");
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
                await _replica.CloseAsync();
            }
        }

        Publish(source, failure, lacksSource);
        return next;
    }

    private async Task<(SourceWatch? Source, string? Failure)> TryRenewAsync(SourceLink link, PromotionOrder? order)
    {
        if (order?.Seal == PromotionOrder.NoSource)
        {
            return (null, $"Node {_node.Node} is being promoted without {Policy.Source.Address}.");
        }

        bool isUnsettled = _haltCause is null && (_replica.IsUnsettled || _readiness.Primary.IsOverdue);
        string? failure = await link.TryRenewAsync(isUnsettled, isPromoting: order is not null);
        return (link.Watch, failure);
    }

    /// <summary>An order is void once another header has the number of its seal.</summary>
    private async Task AdoptAsync(PromotionOrder? received, SourceSurvey? survey)
    {
        bool isValid = received?.Seal == PromotionOrder.NoSource || (received is not null && received.Seal == survey?.NextNumber);
        (PromotionOrder? before, _order) = (_order, isValid ? received : null);
        if (before is null && _order is not null)
        {
            await _readiness.RepeatAsync();
        }
    }

    private async Task<Next> StepAsync(SourceWatch? source, bool isRenewed)
    {
        bool isServed = await ArePeersRunningAsync(source?.Survey);
        if (TryTakeSealOfOrder())
        {
            return Next.TakeOver;
        }

        // A node with a cut may be a participant of the promotion that its peers have completed.
        if (isServed && (_directory.File.Cut is null or { Seal: PromotionOrder.NoSource } || _directory.File.Accepted is not null))
        {
            return Next.Join;
        }

        if (_haltCause is null)
        {
            _replica.Open();
            await _replica.ScrubAsync();
        }

        if (_directory.File.Cut is { } cut)
        {
            bool awaitsSource = isRenewed && cut.Seal != PromotionOrder.NoSource && _directory.File.Accepted is null;
            return awaitsSource ? await AwaitSealAsync(cut, source!) : Next.Pause;
        }

        return _haltCause is null ? await ReplayAsync(isRenewed ? source : null) : Next.Pause;
    }

    /// <param name="source">Null if it cannot be read.</param>
    private async Task<Next> ReplayAsync(SourceWatch? source)
    {
        if (source is not null && await _replica.ReplayAsync(source, _order))
        {
            return Next.Continue;
        }

        // A promotion counts on the state that the node has reported.
        if (_order is null && source is not null)
        {
            await _replica.RenewAsync(source);
        }

        if (_order is { Kind: >= OrderKind.Cut } order && (source is not null || order.Seal == PromotionOrder.NoSource))
        {
            GetReady(order, isCurrent: source is not null && _replica.IsCurrent);
        }

        return Next.Pause;
    }

    private void GetReady(PromotionOrder order, bool isCurrent)
    {
        if (_readiness.FindObstacle(order) is null && _replica.Follower?.TryCut(order, isCurrent) is { } cut)
        {
            _directory.Save(_directory.File with { Cut = cut });
            _log.IsReady(Moment.Text(cut.UntilMs));
        }
    }

    /// <summary>The node's part of <see cref="SealWithoutSource"/>. Returns whether it is to take over.</summary>
    private bool TryTakeSealOfOrder()
    {
        StandbyFile file = _directory.File;
        if (
            file is { Accepted: null, Cut: not null }
            && _order is { Kind: OrderKind.Accept, Header: { } offered }
            && _order.Acceptor == _node.Node
        )
        {
            _directory.Save(file with { Accepted = offered });
        }

        if (file.Accepted is not { History: { Branches: [.., var branch] } history } seal || !branch.Participants.Contains(file.Self))
        {
            return false;
        }

        bool isAgreed =
            _readiness.Peers.Histories.Contains(history.Id) || (_order?.Kind == OrderKind.TakeOver && _order.Header?.Id == seal.Id);
        if (isAgreed)
        {
            _directory.Save(file with { Seal = seal });
        }

        return isAgreed;
    }

    /// <summary>A state of an earlier moment has grains whose erasures only the list knows.</summary>
    private void KeepWithdrawals(StandbyCut cut, ArchivedWithdrawals archived)
    {
        bool isInDoubt = cut.AtMs is not null && !archived.IsComplete && _status.Level is 0 or >= FeatureLevels.Withdrawals;
        WithdrawalList? list = isInDoubt
            ? (archived.List ?? WithdrawalList.None).WithDoubt(_node.Node, _devices.Time.GetUtcNow())
            : archived.List;
        if (list is not null)
        {
            _directory.Keep(list);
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
        if (
            header is { Promotion.IsRenewed: false, History.Branches: [.., var branch] }
            && branch.Participants.Contains(_directory.File.Self)
        )
        {
            KeepWithdrawals(cut, await source.ReadWithdrawalsAsync(header.ClusterId));
            _directory.Save(_directory.File with { Seal = header });
            return Next.TakeOver;
        }

        await _replica.CloseAsync();
        _directory.Save(_directory.File with { Cut = null });
        _readiness.Peers.Forget();
        return Next.Continue;
    }

    /// <summary>The node has missed the promotion of its site, or replaces a node of the primary.</summary>
    private async Task<bool> ArePeersRunningAsync(SourceSurvey? survey)
    {
        // A promotion waits for a participant that does not answer.
        StandbyPeers peers = _readiness.Peers;
        bool isAwaited = _order?.Participants.Any(member => peers.Unreachable.Contains(member.Node)) == true;
        return await peers.AskIfDueAsync(isAwaited ? TimeSpan.Zero : Policy.Source.Interval)
            && Array.Exists(peers.Histories, history => !_directory.File.Ended.Contains(history) && survey?.Ends(history) != true);
    }

    private async Task HaltAsync(string cause)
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
        await _replica.CloseAsync();
        _log.Halts(DescribeHalt());
        report.Save(_devices.Disk, _node.DataDirectory);
    }

    private string DescribeHalt() =>
        $"Node {_node.Node} has halted. {_haltCause} The report is "
        + $"{HaltReport.PathIn(_node.DataDirectory)}. If 'lattice archive verify' fails too, run 'lattice archive snapshot' on the "
        + $"primary. Otherwise check this machine. Then stop the node, move {_node.DataDirectory} aside, and start it.";

    private string? DescribeFormerData() =>
        _directory.File.Former is null && ListFormerData(_devices.Disk, _node.DataDirectory) is [_, ..] kept
            ? $"Node {_node.Node} keeps writes that the primary may lack, in {string.Join(" and ", kept)}. Print them with "
                + $"'lattice admin export-abandoned {_node.Node} --data-dir FOLDER', and then delete the folder."
            : null;

    private void Publish(SourceWatch? source, string? failure, bool lacksSource)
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
        var clockError = TimeSpan.FromMilliseconds(Math.Max(0, _readiness.Primary.ClockErrorMs));
        string? problem = phase switch
        {
            StandbyPhase.Halted => DescribeHalt(),
            StandbyPhase.Ready => failure,
            _ => failure ?? (source?.Survey is { } survey ? _replica.FindProblem(survey, clockError) : null),
        };
        if (follower?.State.Tokens is { } tokens && tokens != _tokens)
        {
            (_tokens, _tokenNames) = (tokens, TokenNames.OfValid(ClusterTokens.Decode(tokens.Value).All, _devices.Time.GetUtcNow()));
        }

        TimelineHeader? seen = source?.Survey?.Current?.Header;
        _lastSeen = seen is not null && seen.ClusterId == _replica.ClusterId ? seen : _lastSeen;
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
            Request = _order,
            TakesOrders = true,
            IsChecking = _order is not null && _readiness.IsChecking,
            Followed = file.Cut is null ? null : _lastSeen ?? file.State!.Timeline,
            Accepted = file.Accepted,
            Cut = file.Cut,
            ValidTokens = _tokenNames,
            Level = follower?.State.Level ?? 0,
            Problem = problem ?? DescribeFormerData(),
            Obstacle = phase is StandbyPhase.Following or StandbyPhase.Ready ? _readiness.FindObstacle(_order) : null,
            Doubts = phase is StandbyPhase.Following or StandbyPhase.Ready ? _readiness.FindDoubts() : [],
            UnreachablePeers = _readiness.Peers.Unreachable,
            LacksSource = lacksSource,
            IsUnheard = _readiness.Primary.IsUnheard,
            MayReadCopy = _readiness.Primary.MayReadCopy,
            PrimaryLeadMs = _readiness.Primary.PrimaryLeadMs,
        };

        // The other doubts are usual for some seconds after a start.
        _log.Report(problem ?? _status.Obstacle ?? _status.Describe(Concern.Clock) ?? _readiness.FindFailedTarget(), _devices.Time);
    }
}

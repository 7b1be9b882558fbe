using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.NodeSimulation.Archives;
using Lattice.NodeSimulation.Operators;
using Lattice.Simulation;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>
/// A primary and one or two standbys, which take over from each other. A planned switch loses nothing. A forced one has every write up to
/// the time that the command has printed, and the former primary exports the later ones.
/// </summary>
internal sealed class StandbyRun
{
    private const int Switches = 2;
    private const long LongestFaults = 90 * VirtualClock.Second;

    private readonly SeededRandom _random;
    private readonly StandbyDefects _defects;
    private readonly List<Region> _sites = [];
    private readonly Ledger _ledger;

    // The writes of former primaries that have survived their switch.
    private readonly HashSet<string> _judged = [];
    private Region _primary;

    private StandbyRun(RunOptions options)
    {
        (_random, _defects) = (new SeededRandom(options.Seed), new StandbyDefects(options.Break));
        PooledClock clock = PooledClock.Create();
        (var trace, var coverage) = (new Trace(clock, options.Trace), new Coverage());
        ArchiveKeys keys = _random.Chance(0.5)
            ? new([
                [.. _random.NextGuid().ToByteArray(), .. new byte[16]],
            ])
            : ArchiveKeys.None;
        ClusterProfile profile = NodeRun.DrawProfile(_random.Fork());
        bool hasRivals = options.Seed % 3 == 0;

        // In a shared target, the standby that has lost would follow the winner, and could then take over from it.
        bool sharesTarget = _random.Chance(0.3) && !hasRivals;
        foreach (string name in hasRivals ? (string[])["A", "B", "C"] : ["A", "B"])
        {
            int nodes = name == "A" ? 3 : _random.Pick([1, 3, 3, 4]);
            var cluster = new SimulatedCluster(
                profile with
                {
                    Nodes = nodes,
                },
                new FormerFault(null),
                clock,
                _random.Fork(),
                trace,
                coverage
            )
            {
                HasOneHistory = false,
            };
            TimeSpan error = TimeSpan.FromSeconds(_random.Pick([0, 0, 0, 3, -3, 3_600, -3_600]));
            cluster.Machines.ToList().ForEach(machine => machine.Clock.Skew += error);
            SimulatedBucket target = sharesTarget && _sites.Count > 0 ? _sites[0].Target : new SimulatedBucket(cluster, _random.Fork());
            _sites.Add(new Region(name, cluster, target, keys, _defects, _random.Fork()));
            trace.Line(0, $"site {name}: {nodes} nodes, clocks off by {error}, shared target: {sharesTarget}, {profile}");
        }

        (_primary, _ledger) = (_sites[0], new Ledger(_sites, _random.Fork()));
    }

    private enum Occasion
    {
        Planned,

        /// <summary>The primary loses its power.</summary>
        Disaster,

        /// <summary>The primary serves its clients, and reaches no bucket.</summary>
        Partition,

        /// <summary>A standby with a delay is promoted to an earlier moment.</summary>
        Mistake,

        /// <summary>Nothing fails, but the standby may have a defect.</summary>
        BadDay,

        /// <summary>The primary loses its power, and its bucket is away until the promotion has ended.</summary>
        LostSource,
    }

    private SimulatedCluster Cluster => _sites[0].Cluster;

    private Region[] Standbys => [.. _sites.Where(site => site != _primary)];

    /// <summary>Executes the run; never throws because of a failure of the system under test.</summary>
    public static RunReport Execute(RunOptions options)
    {
        var run = new StandbyRun(options);
        return run.Cluster.Execute(options.Seed, run.Run);
    }

    private void Run()
    {
        try
        {
            _primary.Start();
            AwaitHealthyPrimary();
            for (int i = 0; i < Switches; i++)
            {
                Switch(_random.Pick([Occasion.Planned, Occasion.BadDay, .. Enum.GetValues<Occasion>()]));
            }
        }
        finally
        {
            _sites.SelectMany(site => site.Cluster.Machines).ToList().ForEach(machine => machine.Process?.Die());
        }
    }

    private void Switch(Occasion occasion)
    {
        Cluster.Trace.Line(0, $"EVENT: {occasion} on site {_primary.Name}");
        Region former = _primary;
        Region[] candidates = occasion >= Occasion.Mistake ? [_random.Pick(Standbys)] : Standbys;
        Follow(Standbys, occasion == Occasion.Mistake ? candidates[0] : null);

        var calm = new CancellationTokenSource();
        using var quiet = new CancellationTokenSource();
        (CancellationToken calmed, CancellationToken quieted) = (calm.Token, quiet.Token);
        Task writing = Cluster.Spawn(() => _ledger.RunAsync(quieted));
        Task disturbing = Cluster.Spawn(() =>
            Task.WhenAll(new StandbyFaults(_sites, _random.Fork()).RunAsync(calmed), former.Console.RunAsync(calmed))
        );
        Wait(_random.Between(2, 8));
        Cluster.Await("the first snapshot", () => UntilAsync(() => candidates.All(site => site.Standbys.Any(node => node.IsPromotable))));
        if (_random.Chance(0.2))
        {
            LoseSegment();
        }

        // While the clocks of its groups are ahead, each fault ends the primary's timeline. A planned switch needs one that lasts.
        Cluster.Clock.After(LongestFaults, calm.Cancel);
        if (occasion >= Occasion.BadDay)
        {
            calm.Cancel();
            Cluster.Await("the end of the faults", () => disturbing);
            AwaitHealthyPrimary();
            Cluster.Await("all nodes of the standby", () => UntilAsync(() => IsFollowing(candidates[0])));
        }

        (PromoteCommand command, TimelineHeader seal) = TryBadDay(occasion, candidates[0]) ?? Promote(occasion, candidates);
        former.Target.IsAway &= occasion != Occasion.LostSource;
        former.Target.Hangs = false;
        calm.Cancel();
        Cluster.Await("the end of the faults", () => disturbing);
        AwaitHealthyPrimary();
        long? returnedAt = Return(former, occasion, seal);
        quiet.Cancel();
        Cluster.Await("the last writes", () => writing);
        Cluster.Await("the check", () => CheckAsync(former, command, seal, returnedAt));
        Cluster.Coverage.Count($"standby: {occasion}, {(seal.Promotion!.IsComplete ? "complete" : "forced")}");
    }

    /// <summary>The operator sets the source, and restarts the nodes.</summary>
    private void Follow(Region[] sites, Region? delayed)
    {
        foreach (Region site in sites)
        {
            site.Stop();
            site.Source = _primary.Target;

            // The clocks of the two sites may differ by hours.
            TimeSpan ahead = TimeSpan.FromMilliseconds((double)site.LatestMs - _primary.EarliestMs);
            site.Delay = site == delayed && ahead > TimeSpan.FromSeconds(-10) ? ahead + TimeSpan.FromSeconds(15) : TimeSpan.Zero;
            site.Cluster.ForgetHistory();
            site.Start();
        }
    }

    private void LoseSegment()
    {
        string[] segments = [.. _primary.Target.Names.Where(name => name.Contains("/log/", StringComparison.Ordinal))];
        if (segments is [_, _, .., var lost, _])
        {
            _primary.Target.Lose(lost);
            Cluster.Coverage.Count("standby: lost segments");
            Wait(_random.Pick([0, 15]));
        }
    }

    private static bool IsFollowing(Region site) => site.Standbys.Count(node => node.IsPromotable) == site.Cluster.Machines.Count;

    private (PromoteCommand Command, TimelineHeader Seal)? TryBadDay(Occasion occasion, Region standby)
    {
        (PromoteCommand, TimelineHeader)? promoted = null;
        if (occasion == Occasion.BadDay)
        {
            Cluster.Await("the bad day", async () => promoted = await new BadDay(_primary, standby, _defects, _random.Fork()).RunAsync());
        }

        _primary = promoted is null ? _primary : standby;
        return promoted;
    }

    private (PromoteCommand Command, TimelineHeader Seal) Promote(Occasion occasion, Region[] candidates)
    {
        if (occasion is Occasion.Disaster or Occasion.LostSource)
        {
            _primary.Stop();
        }

        _primary.Target.IsAway |= occasion == Occasion.LostSource;
        _primary.Target.Hangs = occasion == Occasion.LostSource && _random.Chance(0.5);
        Cluster.Coverage.Count("standby: sources that hung", _primary.Target.Hangs ? 1 : 0);
        _primary.IsCutOff = occasion == Occasion.Partition;
        ulong? atMs = occasion == Occasion.Mistake ? ChooseMoment(candidates[0]) : null;
        PromoteCommand[] commands = Array.ConvertAll(candidates, site => new PromoteCommand(site, _defects, _random.Fork())
        {
            AtMs = atMs,
            Primary = _primary,
            RefusesLoss = occasion is Occasion.Planned or Occasion.BadDay,
            MayBeKilled = atMs is null,
            MayResume = candidates is [_] && occasion is Occasion.Planned or Occasion.BadDay,
            MayFail = occasion != Occasion.LostSource,
        });
        TimelineHeader?[] seals = [];
        Cluster.Await("the promotion", async () => seals = await Task.WhenAll(commands.Select(command => command.RunAsync())));
        int[] winners = [.. Enumerable.Range(0, seals.Length).Where(i => seals[i] is not null)];
        if (winners is not [int winner])
        {
            throw new SimulationFailure($"{winners.Length} standbys were promoted.");
        }

        Cluster.Coverage.Count("standby: promotions that lost", seals.Length - 1);
        _primary = candidates[winner];
        _primary.Cluster.Machines.ToList().ForEach(machine => machine.MayHaveSecondPrimary = occasion == Occasion.LostSource);
        return (commands[winner], seals[winner]!);
    }

    /// <summary>Returns a moment that the archive has and the standby will not reach soon; null if there is none.</summary>
    private ulong? ChooseMoment(Region delayed)
    {
        ulong archivedMs = _primary.Silos.Running.Select(node => node.Get<Node.Status.ArchiveState>().NewestMs).DefaultIfEmpty().Max();
        bool isLoaded = delayed.Standbys.Count(node => node.IsPromotable && node.ReachedMs < archivedMs) == delayed.Cluster.Machines.Count;
        return delayed.Delay > TimeSpan.Zero && isLoaded && archivedMs + 5_000 > _primary.LatestMs ? archivedMs : null;
    }

    /// <summary>Lets the former primary become a standby. Returns the time from which it must not acknowledge a write.</summary>
    private long? Return(Region former, Occasion occasion, TimelineHeader seal)
    {
        long? returnedAt = occasion == Occasion.Disaster ? Cluster.Clock.Now : null;
        former.IsCutOff = false;
        former.Start();
        Wait(3);
        if (occasion == Occasion.LostSource)
        {
            Cluster.Await("the new history in the source that has returned", () => AwaitHistoryAsync(former, seal.History!.Id));
        }

        Machine[] removed =
        [
            .. former.Silos.Running.Where(node => node.Host.History.Report() is { HasVote: false }).Select(node => node.Process.Machine),
        ];
        former.Stop();
        Array.ForEach(removed, machine => machine.Wipe());
        Follow([former], delayed: null);
        returnedAt ??= Cluster.Clock.Now;
        Cluster.Await("the former primary as a standby", () => UntilAsync(() => IsFollowing(former)));
        return returnedAt;
    }

    /// <summary>The new primary writes a seal there, or its timeline if the sites share the bucket.</summary>
    private async Task AwaitHistoryAsync(Region former, ulong history)
    {
        var root = new ArchiveRoot(new ObjectStore(former.Target.Connect(process: null), Cluster.Clock, default), () => former.Keys);
        while (!(await root.ListAsync(damaged: static _ => { })).Exists(timeline => timeline.Header.History?.Id == history))
        {
            await Cluster.DelayAsync(500);
        }
    }

    private async Task CheckAsync(Region former, PromoteCommand command, TimelineHeader seal, long? returnedAt)
    {
        Promotion promotion = seal.Promotion!;
        HashSet<string> kept = await _ledger.ReadAsync(_primary);

        // A crash that the faults have prepared may strike only now.
        former.Cluster.Machines.ToList().ForEach(machine => machine.Power.Disarm());
        await UntilAsync(() => former.Cluster.Machines.All(machine => !machine.Power.Off));
        HashSet<string> exported = former.ExportAbandoned();
        if (!promotion.IsComplete && command.AcceptedLoss is null)
        {
            throw new SimulationFailure("The standby was promoted with a possible loss, and the operator was not asked.");
        }

        foreach (Acknowledged write in _ledger.Writes)
        {
            bool isOfFormer = write.Site == former && !_judged.Contains(write.Key);
            string? fault = (isOfFormer, IsKept: kept.Contains(write.Key)) switch
            {
                (true, _) when write.SentAt >= returnedAt => "was acknowledged by a former primary that reached the seal",
                (true, IsKept: true) when write.SentMs > command.AtMs + 5_000 => "is after the promoted moment",
                (_, IsKept: true) => null,
                (false, _) when !_judged.Contains(write.Key) => "of the new primary is lost",
                _ when promotion.IsComplete => "is lost in a planned switch",
                _ when write.AcknowledgedMs < promotion.UntilMs && isOfFormer =>
                    $"is lost, although it is before {Moment.Text(promotion.UntilMs)}",
                (false, _) => "was there before the switch, and is lost",
                _ when write.Key.StartsWith(Ledger.Note, StringComparison.Ordinal) && !exported.Contains(write.Key) => "is in no export",
                _ => null,
            };
            if (fault is not null)
            {
                throw new SimulationFailure($"The write {write.Key} at {Moment.Text(write.AcknowledgedMs)} {fault}.");
            }
        }

        Cluster.Coverage.Count("standby: lost writes", _ledger.Writes.RemoveAll(write => !kept.Contains(write.Key)));
        _judged.UnionWith(_ledger.Writes.Where(write => write.Site == former).Select(write => write.Key));
    }

    private void AwaitHealthyPrimary() =>
        _primary.Cluster.Await($"a healthy site {_primary.Name}", () => new Repairs(_primary.Cluster, _primary.Console).RunAsync());

    private async Task UntilAsync(Func<bool> holds)
    {
        while (!holds())
        {
            await Cluster.DelayAsync(200);
        }
    }

    private void Wait(int seconds) => Cluster.Clock.RunUntil(Cluster.Clock.Now + (seconds * VirtualClock.Second));
}

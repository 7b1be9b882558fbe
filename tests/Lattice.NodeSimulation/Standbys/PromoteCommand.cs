using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Archiving;
using Lattice.Node.Standby;
using Lattice.NodeSimulation.Operators;

namespace Lattice.NodeSimulation.Standbys;

/// <summary><c>lattice admin promote --yes</c> on one site. The operator repeats it if it fails or is killed.</summary>
internal sealed class PromoteCommand(Region site, StandbyDefects defects, SeededRandom random) : IPromotionSite
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private OtherProcess _process = null!;
    private TimelineHeader? _agreedWithoutSource;

    /// <summary>The moment to promote; null: the latest one.</summary>
    public ulong? AtMs { get; set; }

    /// <summary>Whether the operator refuses any loss, and repeats the command until none is announced.</summary>
    public bool RefusesLoss { get; init; }

    /// <summary>Whether the operator agrees to nothing.</summary>
    public bool RefusesAll { get; init; }

    public bool MayBeKilled { get; init; }

    /// <summary>Whether no other command runs, so that the operator can be sure of that.</summary>
    public bool MayResume { get; init; }

    /// <summary>Whether the command may end with an error.</summary>
    public bool MayFail { get; init; } = true;

    /// <summary>The site whose time the operator takes if the command refuses a clock.</summary>
    public Region? Primary { get; init; }

    /// <summary>The last warning about a loss that the operator has accepted; null: none.</summary>
    public string? AcceptedLoss { get; private set; }

    /// <summary>Runs the command once.</summary>
    public Task<TimelineHeader> StartAsync()
    {
        _process = new OtherProcess(site.Cluster.Clock, site.Cluster.Machines[0].Clock);
        var store = new ObjectStore(defects.OfSite(site.Source!.ConnectAs(_process.Caller), site.Name), _process, CancellationToken.None);
        var options = new PromotionOptions("the bucket", site.Name, AtMs, Patience, OperatorConsole.Who);
        return new Promoter(() => new ArchiveRoot(store, () => site.Keys), this, options, _process, random.Fork()).RunAsync(default);
    }

    /// <summary>Returns the seal; null if another standby was faster.</summary>
    public async Task<TimelineHeader?> RunAsync()
    {
        for (int attempt = 1; ; attempt++)
        {
            Task<TimelineHeader> running = StartAsync();
            bool isKilled = MayBeKilled && attempt < 4 && random.Chance(0.4);
            await Task.WhenAny(running, site.Cluster.DelayAsync(isKilled ? random.Exponential(2_500) : 1_000_000));
            _process.Die();
            string? failure = running.Exception?.InnerException is IOException known ? known.Message : null;
            if (running.IsCompleted && failure is null)
            {
                return await running;
            }

            if (_agreedWithoutSource is not null && failure?.Contains("it has succeeded", StringComparison.Ordinal) == true)
            {
                return _agreedWithoutSource;
            }

            if (failure is not null && !MayFail)
            {
                throw new SimulationFailure($"The promotion has failed: {failure}");
            }

            site.Cluster.Trace.Line(0, $"OPERATOR of site {site.Name}: {failure ?? "the command is killed"}");
            site.Cluster.Coverage.Count($"standby: commands {(failure is null ? "killed" : "failed")}");
            if (failure?.StartsWith("Another standby", StringComparison.Ordinal) == true)
            {
                return null;
            }

            if (failure?.StartsWith("The clock of", StringComparison.Ordinal) == true)
            {
                site.SetClocks(Primary!.LatestMs);
                site.Cluster.Coverage.Count("standby: corrected clocks");
            }

            // Such a delay has made up for the wrong clocks.
            bool isNeedless = failure?.StartsWith("The clock of", StringComparison.Ordinal) == true && site.Delay > TimeSpan.FromMinutes(1);
            if (isNeedless || failure?.Contains("delay_minutes", StringComparison.Ordinal) == true)
            {
                site.Cluster.Clock.After(0, RemoveDelay);
                AtMs = null;
            }

            if (failure is null && MayResume && random.Chance(0.5))
            {
                await TryResumeAsync(Primary!);
            }

            // While the operator hesitated, the standby may have passed the moment.
            AtMs = failure?.Contains("cannot go back", StringComparison.Ordinal) == true ? null : AtMs;
            await site.Cluster.DelayAsync(random.Chance(0.15) ? 25_000 : random.Exponential(1_000));
        }
    }

    public Task<SiteAnswer[]> AskNodesAsync(PromotionOrder? order, CancellationToken cancellation)
    {
        _agreedWithoutSource = order?.Kind == OrderKind.TakeOver ? order.Header : _agreedWithoutSource;
        return Task.FromResult(site.Ask(order));
    }

    public void Tell(string progress) => site.Cluster.Trace.Line(0, $"PROMOTE on site {site.Name}: {progress}");

    public Task ConfirmAsync(string warning, CancellationToken cancellation)
    {
        Tell(warning);
        if (RefusesAll)
        {
            throw new IOException($"Not confirmed: {warning}");
        }

        if (warning.Contains("may be lost", StringComparison.Ordinal) || warning.Contains("cannot be told", StringComparison.Ordinal))
        {
            AcceptedLoss = RefusesLoss ? throw new IOException("Not confirmed.") : warning;
        }

        return Task.CompletedTask;
    }

    private void RemoveDelay()
    {
        site.Stop();
        site.Delay = TimeSpan.Zero;
        site.Start();
    }

    /// <summary><c>lattice admin resume</c>, once the operator has seen that the killed command has left no seal.</summary>
    private async Task TryResumeAsync(Region primary)
    {
        await site.Cluster.DelayAsync(1_000);
        var root = new ArchiveRoot(new ObjectStore(primary.Target.Connect(process: null), site.Cluster.Clock, default), () => primary.Keys);
        List<Timeline> timelines = await root.ListAsync(damaged: static _ => { });
        if (timelines is [.., { Header.Promotion: null }] && primary.Silos.Running.FirstOrDefault(node => node.Host.IsPaused) is { } paused)
        {
            site.Cluster.Trace.Line(0, $"OPERATOR of site {primary.Name}: resume");
            site.Cluster.Coverage.Count("standby: pauses ended by an operator");
            Task<bool> resumed = primary.Silos.CallAsync(
                from: null,
                paused,
                node => node.Get<ForcedResumption>().RunAsync(OperatorConsole.Who),
                TimeSpan.FromSeconds(30),
                new IOException("The node is gone.")
            );
            await ((Task)resumed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

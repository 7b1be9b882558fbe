using Lattice.Node.Archiving;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.LifeCycle;

/// <summary>What a stop needs to know about the application that hosts the node.</summary>
/// <param name="ShutdownTimeout">The time that its host allows for the whole stop; may be infinite.</param>
/// <param name="FindStoppingSilosAsync">Returns the names of the other silos that stop, as far as Orleans can tell.</param>
public sealed record HostingApplication(TimeSpan ShutdownTimeout, Func<CancellationToken, Task<string[]>> FindStoppingSilosAsync);

/// <summary>
/// The end of the <see cref="NodeLifeCycle"/>. A silo and the simulator call its four steps in their order. A node of its own ends in the
/// second one. In an application, it serves until the grains of all silos that stop at the same time have written their states.
/// </summary>
internal sealed partial class NodeStop(
    NodeInfo node,
    NodeLifeCycle lifeCycle,
    JointStop peers,
    Archiver archiver,
    ArchivedCluster archive,
    TimeProvider time,
    ILogger<NodeStop> logger
) : INodeStop
{
    // The waits end this long before the host's timeout, so that the node still closes its files.
    private static readonly TimeSpan Reserve = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FlushOfApplication = TimeSpan.FromSeconds(10);

    private HostingApplication? _application;
    private RetryTimer _left;

    public bool HasGivenUp { get; private set; }

    private bool IsServing => lifeCycle.Phase == NodePhase.Serving;

    public void Begin(HostingApplication application)
    {
        TimeSpan timeout = application.ShutdownTimeout;
        _left = new RetryTimer(time, timeout == Timeout.InfiniteTimeSpan ? timeout : timeout - Min(Reserve, timeout / 4));
        (_application, peers.Stage) = (application, StopStage.Writing);
    }

    public async Task BeforeGrainsAsync(bool hasFailed, CancellationToken cancellation)
    {
        await lifeCycle.WaitForRebuildAsync().ConfigureAwait(false);
        if (_application is not null && IsServing && !hasFailed)
        {
            await lifeCycle.Replicas.HandOverAsync(cancellation).ConfigureAwait(false);
            return;
        }

        _application = null;
        if (IsServing && !hasFailed)
        {
            await FlushArchiveAsync(FlushRequests.Timeout, cancellation).ConfigureAwait(false);
        }

        await lifeCycle.Replicas.StopAsync(cancellation).ConfigureAwait(false);
        await archiver.StopAsync(cancellation).ConfigureAwait(false);
    }

    public async Task AfterGrainsAsync(CancellationToken cancellation)
    {
        if (_application is null)
        {
            return;
        }

        if (cancellation.IsCancellationRequested)
        {
            HasGivenUp = true;
            LogGrainsCutOff();
        }

        await FlushArchiveAsync(Min(FlushOfApplication, _left.Left), cancellation).ConfigureAwait(false);
        peers.Stage = StopStage.Leaving;
        (bool hasWaited, string[] remaining) = await WaitForAsync(FindWritingSilosAsync, cancellation).ConfigureAwait(false);
        if (remaining.Length > 0)
        {
            HasGivenUp = true;
            LogOthersCutOff(string.Join(", ", remaining));
        }

        // A silo without a node cannot ask for that itself.
        if (hasWaited)
        {
            await FlushArchiveAsync(Min(FlushOfApplication, _left.Left), cancellation).ConfigureAwait(false);
        }

        await archiver.StopAsync(cancellation).ConfigureAwait(false);
    }

    public async Task AfterSiloAsync(CancellationToken cancellation)
    {
        peers.Stage = StopStage.None;
        await lifeCycle.WaitForRebuildAsync().ConfigureAwait(false);
        if (_application is not null)
        {
            await WaitForAsync(HandOverToLeavingAsync, cancellation).ConfigureAwait(false);
        }

        await lifeCycle.Replicas.StopAsync(cancellation).ConfigureAwait(false);
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;

    /// <summary>Every node asks, because it cannot know whether the others are about to stop too.</summary>
    private async Task FlushArchiveAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        // Without a majority no write is acknowledged, and the node that ended the majority has flushed.
        var poll = new RetryTimer(time, timeout, CancellationToken.None);
        while (node.Archive is not null && archive.SeemsToHaveMajority && !await archive.FlushAsync(poll.Left).ConfigureAwait(false))
        {
            if (cancellation.IsCancellationRequested || !await poll.NextAsync().ConfigureAwait(false))
            {
                LogNotFlushed();
                return;
            }
        }
    }

    /// <summary>Returns whether a silo was found, and those that remain when the time is over.</summary>
    private async Task<(bool HasWaited, string[] Remaining)> WaitForAsync(
        Func<CancellationToken, Task<string[]>> find,
        CancellationToken cancellation
    )
    {
        var pace = new RetryTimer(time, Timeout.InfiniteTimeSpan, CancellationToken.None);
        string[] before = [];
        while (true)
        {
            string[] silos = IsServing ? await find(cancellation).ConfigureAwait(false) : [];

            // The end of the time may have cut this search short.
            if (_left.IsOver || cancellation.IsCancellationRequested)
            {
                return (HasWaited: before.Length > 0, silos.Length > 0 ? silos : before);
            }

            if (silos.Length == 0)
            {
                return (HasWaited: before.Length > 0, []);
            }

            before = silos;
            await pace.NextAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Silos without a node show their stop only through Orleans.</summary>
    private async Task<string[]> FindWritingSilosAsync(CancellationToken cancellation)
    {
        Dictionary<int, bool> writes = await peers.AskAllAsync(PeerRequest.WritesStates).ConfigureAwait(false);
        if (writes.Where(answer => answer.Value).Select(answer => NodeInfo.SiloName(answer.Key)).ToArray() is [_, ..] nodes)
        {
            return nodes;
        }

        // Without a majority, the membership cannot be read, and no grain can write.
        if (!archive.SeemsToHaveMajority)
        {
            return [];
        }

        Task<string[]> listed = _application!.FindStoppingSilosAsync(cancellation);
        if (await listed.WaitAtMostAsync(_left.Left, time, CancellationToken.None).ConfigureAwait(false))
        {
            return [.. (await listed.ConfigureAwait(false)).Except(writes.Keys.Select(NodeInfo.SiloName))];
        }

        LogMembershipUnread();
        return [];
    }

    private async Task<string[]> HandOverToLeavingAsync(CancellationToken cancellation)
    {
        Dictionary<int, bool> needs = await peers.AskAllAsync(PeerRequest.NeedsMajority).ConfigureAwait(false);
        int[] leaving = [.. needs.Where(answer => answer.Value).Select(answer => answer.Key)];
        peers.HandOverTo(leaving);
        return [.. leaving.Select(NodeInfo.SiloName)];
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The node stops without a confirmation that the archive has the last writes. They are archived as long as the cluster "
            + "runs, or after its next start"
    )]
    private partial void LogNotFlushed();

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The node cannot read Orleans' membership, so it stops without waiting for silos that have no node"
    )]
    private partial void LogMembershipUnread();

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The time for the stop was over before the grains of this silo were deactivated, so their last writes may be missing. "
            + "Raise HostOptions.ShutdownTimeout"
    )]
    private partial void LogGrainsCutOff();

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The node has to stop while these silos are still stopping: {Silos}. Without a majority of the nodes, the last writes "
            + "of their grains fail. Raise HostOptions.ShutdownTimeout in all applications"
    )]
    private partial void LogOthersCutOff(string silos);
}

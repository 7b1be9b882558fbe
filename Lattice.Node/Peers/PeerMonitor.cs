using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Peers;

/// <summary>
/// Measures the round-trip time to every other node and detects pauses of this process. Unresponsive nodes are pinged every
/// second, others less often: closed connections and the membership report their termination
/// immediately.
/// </summary>
internal sealed partial class PeerMonitor(
    NodeInfo node,
    MemberDirectory members,
    PeerDirectory peers,
    PeerLinks links,
    BackgroundTimeProvider time,
    ILogger<PeerMonitor> logger
) : BackgroundService
{
    private const int IntervalsBetweenAnswers = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private long _measuredAt;
    private int _rounds;

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        _measuredAt = time.GetTimestamp();
        return Repeat.EveryAsync(Interval, _ => MeasureAllAsync(), time, stoppingToken);
    }

    private async Task MeasureAllAsync()
    {
        TimeSpan late = time.GetElapsedTime(_measuredAt) - Interval;
        if (late > Pause)
        {
            LogPaused(late.TotalSeconds);
        }

        bool asksAll = ++_rounds % IntervalsBetweenAnswers == 0;
        IEnumerable<int> due = members.Members().Where(id => id != node.Node && (asksAll || !links.Of(id).Alive || peers.Find(id) is null));
        await Task.WhenAll(due.Select(MeasureAsync)).ConfigureAwait(false);
        _measuredAt = time.GetTimestamp();
    }

    private async Task MeasureAsync(int peer)
    {
        PeerLinks.Link link = links.Of(peer);
        if (peers.Find(peer) is not { } service)
        {
            link.RecordSilence(SilenceCause.NotListed);
            return;
        }

        long began = time.GetTimestamp();
        try
        {
            await service.Ping().AsTask().WaitAsync(Interval, time).ConfigureAwait(false);
            link.RecordRoundTrip(time.GetElapsedTime(began));
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            link.RecordSilence(SilenceCause.NoReply);
            link.SendFailed();
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This process was paused for {Seconds:0.0} s: it was suspended, swapped out or short of CPU time. "
            + "The groups that it led have elected other leaders"
    )]
    private partial void LogPaused(double seconds);
}

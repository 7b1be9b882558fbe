using Lattice.Core.Threading;
using Lattice.Node.Hosting;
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

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using PeriodicTimer timer = ServiceTimer.Start(Interval, time);
        try
        {
            long last = time.GetTimestamp();
            int passed = 0;
            while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
            {
                TimeSpan late = time.GetElapsedTime(last) - Interval;
                if (late > Pause)
                {
                    LogPaused(late.TotalSeconds);
                }

                bool asksAll = ++passed % IntervalsBetweenAnswers == 0;
                await Task.WhenAll(
                        members
                            .Members()
                            .Where(id => id != node.Node && (asksAll || !links.Of(id).Alive || peers.Find(id) is null))
                            .Select(MeasureAsync)
                    )
                    .ConfigureAwait(false);
                last = time.GetTimestamp();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node is shutting down.
        }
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

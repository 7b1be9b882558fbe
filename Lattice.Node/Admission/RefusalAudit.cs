using System.Threading.Channels;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Admission;

/// <summary>
/// Records rejected calls of administrative methods in the cluster's audit log. The same call by the same caller is recorded once
/// a minute. If the queue is full, events are only in the log and the metric, so that a flood cannot displace other audit
/// entries.
/// </summary>
internal sealed class RefusalAudit(IOperations operations, TimeProvider time) : BackgroundService
{
    private const int MaxWaiting = 16;
    private const int MaxRemembered = 256;

    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);

    private readonly Channel<(string Who, string What, string Why)> _waiting = Channel.CreateBounded<(string, string, string)>(
        new BoundedChannelOptions(MaxWaiting) { FullMode = BoundedChannelFullMode.DropWrite }
    );

    /// <summary>Queues an event. Any thread; never blocks.</summary>
    public void Note(string who, string what, string why) => _waiting.Writer.TryWrite((who, what, why));

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var noted = new Dictionary<(string, string), long>();
        try
        {
            await foreach ((string who, string what, string why) in _waiting.Reader.ReadAllAsync(stoppingToken).ConfigureAwait(false))
            {
                if (noted.TryGetValue((who, what), out long last) && time.GetElapsedTime(last) < Silence)
                {
                    continue;
                }

                if (noted.Count >= MaxRemembered)
                {
                    noted.Clear();
                }

                noted[(who, what)] = time.GetTimestamp();
                await TellAsync(who, what, why, stoppingToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    private async Task TellAsync(string who, string what, string why, CancellationToken stopping)
    {
        try
        {
            await operations.NoteDeniedAsync(who, what, why).WaitAsync(stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // The node that hosts the audit log is failing. The event is in this node's log.
            return;
        }
    }
}

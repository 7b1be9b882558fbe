using System.Threading.Channels;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Operations;

/// <summary>
/// Sends operator actions on this node to the cluster's audit trail, in order and in the background. Events that cannot be
/// delivered within a minute are written to this node's log.
/// </summary>
public sealed partial class AuditTrail(IOperations operations, TimeProvider time, ILogger<AuditTrail> logger) : BackgroundService
{
    private const int MaxWaiting = 256;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Channel<Noted> _waiting = Channel.CreateBounded<Noted>(MaxWaiting);

    private sealed record Noted(AuditEvent Event, TaskCompletionSource<bool> Done);

    /// <summary>Queues an event.</summary>
    /// <returns>Completes with whether the event was delivered.</returns>
    public Task<bool> NoteAsync(AuditEvent told)
    {
        var noted = new Noted(told, new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously));
        if (!_waiting.Writer.TryWrite(noted))
        {
            GiveUp(noted, "the queue is full");
        }

        return noted.Done.Task;
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await foreach (Noted noted in _waiting.Reader.ReadAllAsync(stoppingToken).ConfigureAwait(false))
            {
                await BringAsync(noted, stoppingToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            while (_waiting.Reader.TryRead(out Noted? left))
            {
                GiveUp(left, "the node is shutting down");
            }
        }
    }

    private async Task BringAsync(Noted noted, CancellationToken stopping)
    {
        for (long began = time.GetTimestamp(); ; )
        {
            try
            {
                await operations.NoteAsync(noted.Event).WaitAsync(stopping).ConfigureAwait(false);
                noted.Done.SetResult(true);
                return;
            }
            catch (Exception e) when (UnansweredCall.Is(e))
            {
                if (stopping.IsCancellationRequested || time.GetElapsedTime(began) > Timeout)
                {
                    GiveUp(noted, e.Message);
                    return;
                }
            }

            await Task.Delay(Pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void GiveUp(Noted noted, string reason)
    {
        LogNotNoted(noted.Event.What, noted.Event.Who, noted.Event.Event, reason);
        noted.Done.SetResult(false);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "'{What}' of {Who} ({Event}) is missing in the cluster's audit trail: {Reason}")]
    private partial void LogNotNoted(string what, string who, string @event, string reason);
}

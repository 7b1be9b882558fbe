using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization.Invocation;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Limits how long a stopping silo waits for answers of the others. A silo that hangs, or stops at the same moment, never answers, and
/// Orleans would wait longer than a stop may take. That also holds for calls that began before the stop.
/// </summary>
/// <remarks>A host that still starts goes on for a moment after <c>stopRequested</c>, and only then stops.</remarks>
internal sealed class FarewellCallFilter(IHostApplicationLifetime lifetime, TimeProvider time, CancellationToken stopRequested)
    : IOutgoingGrainCallFilter
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(300);

    // Orleans' interfaces for these calls are internal.
    public Task Invoke(IOutgoingGrainCallContext context) =>
        context.MethodName switch
        {
            "Ping" or "ProbeIndirectly" => InvokeProbeAsync(context),
            "MembershipChangeNotification" or "UnregisterAsync" or "UnregisterManyAsync" or "CancelCallsAsync" => InvokeNoticeAsync(
                context
            ),
            _ => context.Invoke(),
        };

    /// <summary>A probe fails without an answer, since another silo may have asked for its result.</summary>
    private async Task InvokeProbeAsync(IOutgoingGrainCallContext call)
    {
        Task answered = call.Invoke();
        await WaitForAnswerOrStopAsync(answered).ConfigureAwait(false);
        await answered.WaitAsync(LongestWait, time).ConfigureAwait(false);
    }

    /// <summary>A notice is only a shortcut: the others also find the closed port, and then forget this silo's grains and calls.</summary>
    private async Task InvokeNoticeAsync(IOutgoingGrainCallContext call)
    {
        Task answered = call.Invoke();
        await WaitForAnswerOrStopAsync(answered).ConfigureAwait(false);
        if (lifetime.ApplicationStopping.IsCancellationRequested || stopRequested.IsCancellationRequested)
        {
            await answered.WaitAsync(LongestWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            call.Response = Response.Completed;
        }
        else
        {
            await answered.ConfigureAwait(false);
        }
    }

    private async Task WaitForAnswerOrStopAsync(Task answered)
    {
        TaskWaits.Observe(answered);
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping, stopRequested);
        await answered.WaitAsync(stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization.Invocation;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Limits how long a stopping silo waits for the others to confirm its new status and the removal of its grains. A silo that hangs, or
/// stops at the same moment, never answers, and Orleans would wait longer than a stop may take. The calls are only a shortcut: the others
/// also notice the closed port, and forget the grains of a dead silo.
/// </summary>
internal sealed class FarewellCallFilter(IHostApplicationLifetime lifetime, TimeProvider time) : IOutgoingGrainCallFilter
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(300);

    public Task Invoke(IOutgoingGrainCallContext context) =>
        lifetime.ApplicationStopping.IsCancellationRequested && IsFarewell(context) ? InvokeBrieflyAsync(context) : context.Invoke();

    // Orleans' interfaces for membership and the grain directory are internal.
    private static bool IsFarewell(IOutgoingGrainCallContext call) =>
        call.MethodName is "MembershipChangeNotification" or "UnregisterAsync" or "UnregisterManyAsync";

    private async Task InvokeBrieflyAsync(IOutgoingGrainCallContext call)
    {
        Task answered = call.Invoke();
        TaskWaits.Observe(answered);
        await answered.WaitAsync(LongestWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        call.Response = Response.Completed;
    }
}

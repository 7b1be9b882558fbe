using System.Diagnostics;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Connections;

/// <summary>Knows whether the current code works for a caller: within its activity, or within a call of an application's grain.</summary>
internal sealed class GrainCalls(IServiceProvider services) : IIncomingGrainCallFilter
{
    private static readonly AsyncLocal<RunningCall?> Current = new();

    // The accessor depends on the membership table, which is a provider. An Orleans client has none.
    private readonly Lazy<IGrainContextAccessor?> _contexts = new(services.GetService<IGrainContextAccessor>);

    /// <summary>A loop that a call has started inherits its context, so a call counts only until its end.</summary>
    public bool HasCaller => Activity.Current is { IsStopped: false } || Current.Value is { HasEnded: false } || IsInGrain;

    // An activation reads its states before any call.
    private bool IsInGrain => _contexts.Value?.GrainContext?.GrainInstance is IGrain;

    public Task Invoke(IIncomingGrainCallContext context) =>
        ClientTelemetry.IsTraced && !context.TargetId.IsSystemTarget() ? MarkAsync(context) : context.Invoke();

    private static async Task MarkAsync(IIncomingGrainCallContext context)
    {
        RunningCall call = Current.Value = new RunningCall();
        try
        {
            await context.Invoke().ConfigureAwait(true);
        }
        finally
        {
            call.HasEnded = true;
        }
    }

    private sealed class RunningCall
    {
        public bool HasEnded { get; set; }
    }
}

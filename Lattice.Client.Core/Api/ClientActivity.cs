using System.Diagnostics;
using Lattice.Client.Core;

namespace Lattice.Client;

/// <summary>The client's tracing activities. They cost nothing without a listener.</summary>
public static class ClientActivity
{
    /// <summary>Name of the activity source, shared with the nodes. Pass it to <c>AddSource</c> in the application's tracing.</summary>
    public const string SourceName = "Lattice";

    internal static ActivitySource Source { get; } = new(SourceName);

    /// <summary>The trace context of the current request; the default value without a trace.</summary>
    internal static ActivityContext Caller => Source.HasListeners() ? Activity.Current?.Context ?? default : default;

    /// <summary>
    /// Starts the activity of a call that carries the requests of several callers. Its parent is the first recorded trace; the
    /// other recorded traces are linked. If callers have traces and none is recorded, the call is not recorded either.
    /// </summary>
    /// <param name="name">Name of the activity.</param>
    /// <param name="group">The group that is called.</param>
    /// <param name="callers">Trace context of each request; the default value for requests without a trace.</param>
    internal static Activity? Call(string name, uint group, IEnumerable<ActivityContext> callers)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        // The current activity belongs to whichever caller happened to start the call. It must not become the parent.
        Activity.Current = null;
        List<ActivityContext> waiting = [.. callers.Where(c => c != BackgroundWork.Context)];
        if (waiting is [])
        {
            BackgroundWork.Enter();
            return null;
        }

        List<ActivityContext> known = [.. waiting.Where(c => c != default)];
        List<ActivityContext> recorded = [.. known.Where(c => c.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))];
        return recorded switch
        {
            [var first, .. var others] => Source.StartActivity(
                name,
                ActivityKind.Client,
                first,
                tags: [new("lattice.group", group)],
                links: others.Select(c => new ActivityLink(c))
            ),
            _ => known.Count == 0 ? Source.StartActivity(name, ActivityKind.Client)?.SetTag("lattice.group", group) : null,
        };
    }
}

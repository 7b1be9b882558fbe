using System.Diagnostics;

namespace Lattice.Client.Core;

/// <summary>
/// Marks requests that no caller waits for, such as polls and renewals. They have no spans. Their trace context says "not sampled", so
/// that the nodes start no trace either.
/// </summary>
internal static class BackgroundWork
{
    private static readonly Activity Marker = CreateMarker();

    public static bool IsActive => Activity.Current == Marker;

    public static ActivityContext Context => Marker.Context;

    /// <summary>Lasts until the scope or the calling async method ends. Work that is started meanwhile keeps the mark.</summary>
    public static Scope Enter()
    {
        var scope = new Scope(Activity.Current);
        Activity.Current = Marker;
        return scope;
    }

    private static Activity CreateMarker()
    {
        Activity? caller = Activity.Current;
        Activity marker = new Activity("lattice.background")
            .SetParentId(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.None)
            .SetIdFormat(ActivityIdFormat.W3C)
            .Start();
        Activity.Current = caller;
        return marker;
    }

    internal readonly struct Scope(Activity? former) : IDisposable
    {
        // Activity.Current ignores an activity that has stopped.
        public void Dispose() => Activity.Current = former is { IsStopped: false } ? former : null;
    }
}

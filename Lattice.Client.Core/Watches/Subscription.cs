using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Watches;

/// <summary>One cursor of a running watch. Guarded by <see cref="WatchHub.Gate"/>.</summary>
/// <param name="watch">The watch.</param>
/// <param name="number">Index of the cursor in the watch's token.</param>
/// <param name="start">The cursor at the start.</param>
internal sealed class Subscription(Watch watch, int number, WatchCursor start)
{
    public Watch Watch => watch;

    public int Number => number;

    public KeyRange Range { get; } = watch.Range;

    public SlotSet Slots { get; set; } = start.Slots;

    public ChangePosition Position { get; set; } = start.Position;

    /// <summary>Whether all its slots have moved, or the watch has ended.</summary>
    public bool HasEnded { get; set; }

    /// <summary>Whether it has ever reached the end of its group's history.</summary>
    public bool HasCaughtUp { get; set; }

    /// <summary>Only subscriptions of the same partition share a feed (<see cref="WatchHub.Separate"/>).</summary>
    public int Partition { get; set; }

    public WatchCursor Cursor => start with { Slots = Slots, Position = Position };
}

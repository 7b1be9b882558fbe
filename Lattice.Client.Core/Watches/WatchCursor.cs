using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Watches;

/// <summary>Where the next changes of some slots are.</summary>
/// <param name="Group">The group that owned the slots at the position.</param>
/// <param name="Topic">The prefix under which the group records the changes.</param>
/// <param name="Slots">The slots.</param>
/// <param name="Position">Position of the next change.</param>
internal sealed record WatchCursor(uint Group, byte[] Topic, SlotSet Slots, ChangePosition Position);

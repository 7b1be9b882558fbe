namespace Lattice.Orleans;

/// <summary>Options of the reminder table.</summary>
public sealed class LatticeReminderOptions : LatticeProviderOptions
{
    /// <summary>
    /// Whether a starting silo copies the reminders of the reminder service that was added before this one. Each is copied once, so one
    /// that a grain has unregistered does not return. The former table is not changed.
    /// </summary>
    public bool MoveFromFormerTable { get; set; }
}

namespace Lattice.Grains;

/// <summary>Audit trail for operator actions on nodes; key 0. The <see cref="AdminGrain"/> stores it with its operations.</summary>
[Alias("lattice.audit")]
internal interface IAuditGrain : IGrainWithIntegerKey
{
    /// <summary>Records an event. Idempotent.</summary>
    [Alias("note")]
    [ResponseTimeout("00:00:03")]
    ValueTask Note(AuditEvent told);
}

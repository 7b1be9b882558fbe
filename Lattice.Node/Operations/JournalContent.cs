namespace Lattice.Node.Operations;

/// <summary>Stored state of the journal: the latest operations and their events.</summary>
public sealed class JournalContent
{
    public List<OperationReport> Operations { get; set; } = [];

    /// <summary>Events of the audit trail, oldest first.</summary>
    public List<AuditEvent> Events { get; set; } = [];
}

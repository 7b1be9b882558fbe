using Lattice.Node.Operations;

namespace Lattice.Node.Archiving;

/// <summary><c>lattice admin resume</c>: ends the pause of a cluster that cannot learn from its archive what has happened.</summary>
internal sealed class ForcedResumption(ArchivedCluster cluster, PauseRecords records, AuditTrail audit, ArchiveLog log)
{
    /// <summary>Returns false if a group does not answer. A repetition completes the work.</summary>
    public async Task<bool> RunAsync(string who)
    {
        if (await records.ReadAsync() is not { } revisions || !await records.ResumeAsync(revisions))
        {
            return false;
        }

        log.IsResumedBy(who);
        _ = audit.NoteAsync(new AuditEvent(cluster.Time.GetUtcNow(), who, "resume after a pause for a standby", "done", "", Guid.Empty));
        return true;
    }
}

using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Archiving;

/// <summary><c>lattice admin resume</c>: ends a pause through the archive if that answers, and otherwise without it.</summary>
internal sealed class ForcedResumption(
    NodeInfo node,
    ArchivedCluster cluster,
    ArchivedHistories histories,
    PauseRecords records,
    AuditTrail audit,
    ArchiveLog log
)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns false if a group does not answer, or a standby has taken over. A repetition completes the work.</summary>
    public async Task<bool> RunAsync(string who)
    {
        using var deadline = new CancellationTokenSource(Patience, cluster.Time);
        CancellationToken over = deadline.Token;
        Task<bool> ending = Task.Run(() => EndThroughArchiveAsync(over), CancellationToken.None);
        TaskWaits.Observe(ending);
        bool hasArchive = await ending.WaitAtMostAsync(Patience, cluster.Time);
        bool isResumed = hasArchive ? await ending : await ForceAsync();
        if (!isResumed)
        {
            return false;
        }

        log.IsResumedBy(who);
        _ = audit.NoteAsync(new AuditEvent(cluster.Time.GetUtcNow(), who, "resume after a pause for a standby", "done", "", Guid.Empty));
        return true;
    }

    /// <summary>Ends the request. The archiver then resumes in a way that excludes a seal. Returns false if there is one.</summary>
    private async Task<bool> EndThroughArchiveAsync(CancellationToken deadline)
    {
        ArchivePolicy policy = node.Archive ?? throw new IOException("The node has no archive.");
        using IArchiveTarget target = policy.OpenTarget();
        SourceSurvey survey = await SourceSurvey.TakeAsync(
            new ArchiveRoot(new ObjectStore(target, cluster.Time, deadline), policy.LoadKeys)
        );
        if (!await histories.MayContinueAsync(survey.Timelines))
        {
            return false;
        }

        PromotionNotes notes = (survey.Current ?? throw new IOException("The target is empty.")).OpenNotes();
        while (cluster.IsPaused)
        {
            if (await notes.ReadAsync() is { IsRequest: true })
            {
                await notes.TryAppendAsync(new PromotionNote(Askers: [], IsPaused: false, cluster.NowMs));
            }

            await Task.Delay(PollInterval, cluster.Time, deadline);
        }

        return true;
    }

    private async Task<bool> ForceAsync() =>
        cluster.History is { } history && await records.ReadAsync() is { } revisions && await records.ResumeAsync(revisions, history.Id);
}

using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;

namespace Lattice.Node.Archiving;

/// <summary>Answers the notes of standbys for the archiver, and ends a request that is no longer renewed.</summary>
internal sealed class StandbyRequests(NodeInfo node, ArchivedCluster cluster)
{
    // The last note that this node has seen or written, and when it has last seen one of another writer.
    private (ulong Timeline, long Number) _known;
    private long _heardAt;

    /// <summary>Returns whether a standby asks the cluster to pause.</summary>
    /// <param name="timeline">Id of the timeline that has the notes.</param>
    /// <param name="isPaused">
    /// Whether the timeline has all acknowledged writes, and no further one is taken. It is asked after the request was read, so a
    /// confirmation is never older than its request.
    /// </param>
    public async Task<bool> AnswerAsync(ulong timeline, PromotionNotes notes, Func<bool> isPaused)
    {
        if (await notes.ReadAsync() is not { } note)
        {
            return false;
        }

        if (_known != (timeline, notes.Number))
        {
            (_known, _heardAt) = ((timeline, notes.Number), cluster.Time.GetTimestamp());
        }

        bool isOpen = note.IsRequest && cluster.Time.GetElapsedTime(_heardAt) <= node.Archive!.LongestPause;
        var answer = new PromotionNote(isOpen ? note.Askers : [], isOpen && isPaused(), cluster.NowMs);
        bool hasNews = !note.IsAnswer || answer.IsRequest != note.IsRequest || answer.IsPaused != note.IsPaused;
        if (!hasNews || !await notes.TryAppendAsync(answer))
        {
            return note.IsRequest;
        }

        _known = (timeline, notes.Number);
        return isOpen;
    }
}

using Lattice.Archive.Timelines;
using Lattice.Core.Histories;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Standby;

/// <summary>
/// The archive that a site writes as a primary. It may be lost with the other region, and must not hold up a promotion. So the answer is
/// false if it takes long or fails. The status of the cluster reports such a target.
/// </summary>
public sealed class OwnArchive(ArchiveRoot root, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Whether a standby has taken over from a history, or has asked for that.</summary>
    internal Task<bool> IsTakenOverAsync(History history) =>
        AskAsync(async survey =>
            survey.Timelines.Any(timeline => timeline.Header.History?.HasTakenOverFrom(history) == true)
            || (survey is { Current: { } current, Seal: null } && await current.OpenNotes().ReadAsync() is { IsRequest: true })
        );

    private async Task<bool> AskAsync(Func<SourceSurvey, Task<bool>> question)
    {
        Task<bool> answer = AnswerAsync();
        TaskWaits.Observe(answer);
        try
        {
            return await answer.WaitAsync(Patience, time);
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            return false;
        }

        async Task<bool> AnswerAsync() => await question(await SourceSurvey.TakeAsync(root));
    }
}

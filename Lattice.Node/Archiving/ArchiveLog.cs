using Lattice.Archive.Format;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Archiving;

/// <summary>Writes the events of the archive to the log, and its failures to the status too.</summary>
internal sealed partial class ArchiveLog(NodeInfo node, ArchiveState state, ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("Lattice.Node.Archiving.Archiver");

    /// <summary>The archive is the only sure way in which a primary learns of a promotion. It may not know that it has a standby.</summary>
    public string DescribeFailedWrite(Exception cause) =>
        $"Node {node.Node} cannot write to {node.Archive!.Address}: {cause.Message.TrimEnd('.')}. If a standby follows that archive, "
        + "check that it was not promoted: this cluster may not learn of that, and its writes would be abandoned.";

    /// <summary>Logs when a failure of the archiver begins and ends.</summary>
    public void ReportArchiver(string? failure)
    {
        LogChange(state.Failure, failure);
        state.Failure = failure;
    }

    public void ReportProbe(string? failure)
    {
        LogChange(state.ProbeFailure, failure);
        state.ProbeFailure = failure;
    }

    /// <param name="isOwn">Whether the failure concerns the cluster's own archive, and not that of the other site.</param>
    public void ReportWatch(bool isOwn, string? failure)
    {
        LogChange(isOwn ? state.OwnWatchFailure : state.SourceWatchFailure, failure);
        if (isOwn)
        {
            state.OwnWatchFailure = failure;
        }
        else
        {
            state.SourceWatchFailure = failure;
        }
    }

    public void ReportRequests(string? failure)
    {
        LogChange(state.RequestFailure, failure);
        state.RequestFailure = failure;
    }

    public void ReportLoss(string cause, ulong nowMs)
    {
        string text =
            $"At {Moment.Text(nowMs)}, node {node.Node} found the archive in {node.Archive!.Address} incomplete. {cause} A new snapshot "
            + "makes later moments restorable, and 'lattice archive list' shows the earlier ones that remain. Check that nothing else "
            + "deletes objects, and that all nodes have the same target and keys.";
        LogFailed(text);
        state.NoteLoss(text);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The archive begins timeline {Timeline} in {Target}. Cause: {Cause}")]
    public partial void TimelineBegins(int timeline, string target, TimelineCause cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The archive has a gap: no replica can continue the log of group {Group}. Timeline {Timeline} ends at {End}, and a new "
            + "one begins with a snapshot"
    )]
    public partial void LogEnds(uint group, int timeline, string end);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The archive has a gap: the clock of group {Group} is ahead, so the times of its writes since {End} are unknown. "
            + "Timeline {Timeline} ends there, and a new one begins with a snapshot"
    )]
    public partial void TimesAreUnknown(uint group, int timeline, string end);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The cluster pauses, because 'lattice admin promote' on a standby has asked for that"
    )]
    public partial void Pauses();

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster serves again, because the promotion of its standby was given up")]
    public partial void Resumes();

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster serves again, because {Who} has ended its pause")]
    public partial void IsResumedBy(string who);

    private void LogChange(string? before, string? after)
    {
        if (after is not null && before is null)
        {
            LogFailed(after);
        }
        else if (after is null && before is not null)
        {
            LogRecovered();
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The archive needs attention. {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The archive works again")]
    private partial void LogRecovered();
}

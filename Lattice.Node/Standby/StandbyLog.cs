using Microsoft.Extensions.Logging;

namespace Lattice.Node.Standby;

/// <summary>The log events of a standby's node.</summary>
internal sealed partial class StandbyLog(ILogger logger)
{
    private static readonly TimeSpan RepeatedAfter = TimeSpan.FromMinutes(10);

    private long? _reportedAt;

    /// <summary>Logs when a problem begins and ends, and at intervals while it lasts.</summary>
    public void Report(string? problem, TimeProvider time)
    {
        if (problem is not null && (_reportedAt is not { } last || time.GetElapsedTime(last) >= RepeatedAfter))
        {
            _reportedAt = time.GetTimestamp();
            NeedsAttention(problem);
        }
        else if (problem is null && _reportedAt is not null)
        {
            _reportedAt = null;
            WorksAgain();
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The node is a standby of {Source}, and serves no reads or writes")]
    public partial void Begins(string source);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A standby has taken the place of this node's cluster. The node keeps its former data in {Folder}. "
            + "'lattice admin export-abandoned {Node}' prints the records that only it has"
    )]
    public partial void KeepsFormerData(string folder, int node);

    [LoggerMessage(Level = LogLevel.Information, Message = "The standby loads the snapshot of {Taken} from timeline {Timeline}")]
    public partial void Loads(string taken, int timeline);

    [LoggerMessage(Level = LogLevel.Information, Message = "The standby has loaded the snapshot of {Taken}")]
    public partial void HasLoaded(string taken);

    [LoggerMessage(Level = LogLevel.Information, Message = "The standby is ready for its promotion, with every write until {Until}")]
    public partial void IsReady(string until);

    [LoggerMessage(Level = LogLevel.Information, Message = "The standby is promoted, and the node begins the history {History}")]
    public partial void IsPromoted(string history);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The peers of this node are a running cluster, so it joins them like a new node"
    )]
    public partial void Joins();

    [LoggerMessage(Level = LogLevel.Critical, Message = "{Reason}")]
    public partial void Halts(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The standby needs attention. {Reason}")]
    private partial void NeedsAttention(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The standby works again")]
    private partial void WorksAgain();
}

using Lattice.Core.Consensus;
using Lattice.Core.Groups;
using Lattice.Core.Hosting;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Wire;

namespace Lattice.Core.Replay;

/// <summary>Reads a node's logs for the archive: only entries after which another replica has confirmed the state.</summary>
public static class LogReader
{
    // The groups' loops wait while this is read.
    private const int BytesPerRequest = 1 << 20;

    /// <summary>A group's clock may be ahead of the nodes' clocks by this much, before the times of its entries count as unknown.</summary>
    public static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    public static async Task<LogSlice[]> ReadAsync(ReplicaHost host, IEnumerable<LogCursor> cursors)
    {
        var idle = new List<LogSlice>();
        var busy = new List<LogCursor>();
        foreach (LogCursor cursor in cursors)
        {
            if (host.StatusOf(cursor.Group) is { Serves: true } status && (status.Role == RaftRole.Leader || cursor.IsLacking))
            {
                if (status.Applied == cursor.Collected)
                {
                    idle.Add(new LogSlice(cursor.Group, status.Term, EndAt(status, status.Applied.Index), []));
                }
                else
                {
                    busy.Add(cursor);
                }
            }
        }

        try
        {
            LogSlice?[] read = await Task.WhenAll(
                busy.Select(cursor => host.Core.CallAsync(cursor.Group, loop => Read(loop, cursor, BytesPerRequest / busy.Count), null))
            );
            return [.. idle, .. read.OfType<LogSlice>()];
        }
        catch (LogCorruptException e)
        {
            host.ReportFatal(e);
            return [];
        }
    }

    private static SliceEnd EndAt(ReplicaStatus status, ulong index) =>
        status.Role == RaftRole.Leader && status.Applied.Term == status.Term && index >= status.Commit
            ? SliceEnd.Current
            : SliceEnd.Unknown;

    private static LogSlice? Read(ReplicaLoop loop, LogCursor cursor, int maxBytes)
    {
        ReplicaStatus status = loop.GetStatus();
        (ulong after, ulong term) = (cursor.Collected.Index, cursor.Collected.Term);
        if (!status.Serves || loop.IsSuspended)
        {
            return null;
        }

        // A follower may just be behind.
        SliceEnd lacking = status.Role == RaftRole.Leader ? SliceEnd.Lacking : SliceEnd.Unknown;
        if (after < loop.Log.Compacted.Index || after > loop.Log.LastIndex || loop.Log.Term(after) != term)
        {
            return new LogSlice(cursor.Group, status.Term, lacking, []);
        }

        ulong last = Math.Min(status.Applied.Index, loop.ComparedIndex);
        IReadOnlyList<Entry> read = loop.Log.Entries(after + 1, last + 1, maxBytes);

        // A recovery may have lost entries that those of other groups depend on.
        ArchivedEntry[] entries = [.. read.TakeWhile(entry => !IsRecovery(entry)).Select(entry => Describe(loop, status, entry))];
        ulong reached = after + (ulong)entries.Length;
        SliceEnd end =
            entries.Length == 0 && read.Count > 0 ? lacking
            : reached < last ? SliceEnd.More
            : EndAt(status, reached);
        return new LogSlice(cursor.Group, status.Term, end, entries);
    }

    private static bool IsRecovery(Entry entry) =>
        entry.Kind == EntryKind.Configuration && ConfigurationCodec.RecoveredAt(entry.Data.Span) != 0;

    private static ArchivedEntry Describe(ReplicaLoop loop, ReplicaStatus status, Entry entry) =>
        new(
            loop.Group,
            new LogPosition(entry.Index, entry.Term),
            entry.Kind,
            entry.Data,
            TimeOf(entry, status),
            loop.DigestAt(entry.Index)
        );

    private static ulong TimeOf(Entry entry, ReplicaStatus status)
    {
        if (entry.Kind != EntryKind.Command || !EntryPayload.TryReadTime(entry.Data.Span, out ulong timeMs))
        {
            return 0;
        }

        // After wrong clocks, that of a group stays ahead for long. Its older timestamps may look right, but are too late as well.
        return status.ClockAheadMs > ClockTolerance.TotalMilliseconds ? ArchivedEntry.UnknownTime : timeMs;
    }
}

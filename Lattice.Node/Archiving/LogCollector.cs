using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;

namespace Lattice.Node.Archiving;

/// <summary>Collects the entries of all groups that follow a segment, and knows up to which time it has all of them.</summary>
internal sealed class LogCollector
{
    // A leader that was replaced notices it within this time.
    private static readonly TimeSpan StaleLeader = TimeSpan.FromSeconds(2);

    private readonly ArchivedCluster _cluster;
    private readonly TimeSpan _largestUncertainty;
    private readonly SortedDictionary<uint, GroupProgress> _groups = [];
    private List<ArchivedEntry> _entries = [];
    private ulong _latestEntryMs;

    /// <param name="pause">The usual time between two polls.</param>
    public LogCollector(ArchivedCluster cluster, Segment last, TimeSpan pause)
    {
        (_cluster, Last) = (cluster, last with { Entries = [] });
        _largestUncertainty = LogReader.ClockTolerance + StaleLeader + pause;
        foreach ((uint group, LogPosition end) in last.Ends)
        {
            _groups[group] = new GroupProgress { Collected = end, CompleteMs = last.CompleteMs };
        }

        _latestEntryMs = last.Entries.Select(entry => entry.TimeMs).DefaultIfEmpty().Max();
    }

    /// <summary>The last segment that was taken, without its entries.</summary>
    public Segment Last { get; private set; }

    /// <summary>Size of the entries since then.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether a write is not yet within the restorable time of the segments.</summary>
    public bool HasNews => _entries.Count > 0 || (Last.CompleteMs < _latestEntryMs && Last.CompleteMs < CompleteMs);

    /// <summary>Whether the last poll has brought all entries that the leaders had committed.</summary>
    public bool IsCurrent { get; private set; }

    /// <summary>A group with entries whose times cannot be told any more; null if there is none. They are not collected.</summary>
    public uint? GroupWithoutTimes { get; private set; }

    /// <inheritdoc cref="Segment.CompleteMs"/>
    public ulong CompleteMs => _groups.Values.Min(group => group.CompleteMs);

    /// <summary>Returns a group whose next entry no replica has had for this long; null if there is none.</summary>
    public uint? FindGap(TimeSpan after) =>
        _groups.Where(g => g.Value.StuckSince is { } since && _cluster.Time.GetElapsedTime(since) >= after).Max(g => (uint?)g.Key);

    /// <summary>Asks all nodes once. Returns whether one has more entries.</summary>
    /// <param name="request">What the nodes are told, without cursors.</param>
    /// <param name="archived">The last segment in the target.</param>
    /// <param name="beganMs">A time after which the catalog was confirmed.</param>
    /// <param name="confirms">Whether the leaders have to confirm that they lead. Then the time of the poll itself is complete.</param>
    public async Task<bool> PollAsync(LogRequest request, Segment archived, ulong beganMs, bool confirms)
    {
        foreach (GroupRecord added in _cluster.Catalog.Groups.Where(group => !_groups.ContainsKey(group.Id)))
        {
            _groups[added.Id] = new GroupProgress { Collected = GroupRecord.FirstEntry, CompleteMs = CompleteMs };
        }

        LogCursor[] cursors =
        [
            .. _groups.Select(group => new LogCursor(
                group.Key,
                archived.Ends.GetValueOrDefault(group.Key).Index,
                group.Value.Collected,
                group.Value.IsLacking
            )),
        ];
        byte[] encoded = (request with { Cursors = cursors }).Encode();
        IEnumerable<LogSlice> slices = (
            await _cluster.AskAllAsync(peer => confirms ? peer.ArchiveConfirmedLogs(encoded) : peer.ArchiveLogs(encoded))
        ).SelectMany(node => LogSliceCodec.Decode(node.Answer));

        // A flushed write must be within the complete time, even if its leader's clock is ahead.
        ulong nowMs = confirms ? beganMs : _cluster.NowMs;
        ulong currentMs = confirms ? beganMs : Moment.Before(beganMs, StaleLeader);
        bool hasMore = false;
        IsCurrent = true;
        ILookup<uint, LogSlice> byGroup = slices.ToLookup(slice => slice.Group);
        foreach ((uint id, GroupProgress group) in _groups)
        {
            LogSlice[] answers = [.. byGroup[id].DefaultIfEmpty(new LogSlice(id, 0, SliceEnd.Unknown, []))];

            // Any replica's entries are committed. But only the latest leader knows that there are no others.
            LogSlice best = answers.MaxBy(slice => (slice.Entries.Count, slice.Term, slice.End == SliceEnd.Current))!;
            bool isCurrent = best.End == SliceEnd.Current && answers.All(slice => slice.Term <= best.Term);
            IsCurrent &= isCurrent;
            if (HasUnknownTimes(best, nowMs) && group.CompleteMs < Moment.Before(nowMs, _largestUncertainty))
            {
                GroupWithoutTimes = id;
                continue;
            }

            Add(group, best, nowMs, isCurrent ? currentMs : 0, answers.Any(slice => slice.End == SliceEnd.Lacking));
            hasMore |= best.End == SliceEnd.More;
        }

        return hasMore;
    }

    public Segment Take(SegmentMarks marks)
    {
        Last = new Segment
        {
            Number = Last.Number + 1,
            Marks = marks,
            CompleteMs = CompleteMs,
            LoggedBytes = Last.LoggedBytes + Bytes,
            Incarnations = _cluster.Incarnations,
            Ends = _groups.ToImmutableSortedDictionary(group => group.Key, group => group.Value.Collected),
        };
        Segment next = Last with { Entries = _entries };
        (_entries, Bytes) = ([], 0);
        return next;
    }

    /// <summary>
    /// The clock of a group stays ahead for long after the nodes' clocks were. Its entries then get the time of their collection. That is
    /// near enough only if the group was complete just before.
    /// </summary>
    private static bool HasUnknownTimes(LogSlice slice, ulong nowMs) =>
        slice.Entries.Any(entry => Moment.Before(entry.TimeMs, LogReader.ClockTolerance) > nowMs);

    private void Add(GroupProgress group, LogSlice slice, ulong nowMs, ulong currentMs, bool isLacking)
    {
        bool isStuck = isLacking && slice.Entries.Count == 0 && currentMs == 0;
        group.IsLacking = isLacking;
        group.StuckSince = isStuck ? group.StuckSince ?? _cluster.Time.GetTimestamp() : null;
        group.CompleteMs = Math.Max(group.CompleteMs, currentMs);

        // The entries that have not come yet may be older than the time that these get.
        bool isOutOfOrder = slice.End == SliceEnd.More && HasUnknownTimes(slice, nowMs);
        foreach (ArchivedEntry entry in slice.Entries)
        {
            ulong timeMs = Math.Min(entry.TimeMs, nowMs);
            _entries.Add(entry with { TimeMs = timeMs });
            Bytes += ArchivedEntry.Overhead + entry.Data.Length;
            (group.Collected, _latestEntryMs) = (entry.Position, Math.Max(_latestEntryMs, timeMs));
            if (entry.Digest is not null && timeMs > 0 && !isOutOfOrder)
            {
                group.CompleteMs = Math.Max(group.CompleteMs, timeMs - 1);
            }
        }
    }

    private sealed class GroupProgress
    {
        public required LogPosition Collected { get; set; }

        /// <inheritdoc cref="Segment.CompleteMs"/>
        public required ulong CompleteMs { get; set; }

        /// <inheritdoc cref="LogCursor.IsLacking"/>
        public bool IsLacking { get; set; }

        public long? StuckSince { get; set; }
    }
}

using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Protocol.Threading;

namespace Lattice.Archive.Replay;

/// <summary>Reads the segments of a timeline in order. The next ones are fetched and decrypted meanwhile.</summary>
internal sealed class SegmentStream(Timeline timeline, long first, long last)
{
    private const int ReadAhead = 4;

    private readonly Queue<Task<Segment>> _ahead = new();
    private long _next = first;

    /// <exception cref="ArchiveException">There is no further segment, or it cannot be read.</exception>
    public async Task<Segment> NextAsync()
    {
        while (_ahead.Count < ReadAhead && _next <= last)
        {
            Task<Segment> reading = timeline.ReadAsync(_next++);
            TaskWaits.Observe(reading);
            _ahead.Enqueue(reading);
        }

        return _ahead.TryDequeue(out Task<Segment>? next)
            ? await next
            : throw new ArchiveException($"Timeline {timeline.Number} ends before it.");
    }
}

using System.Globalization;

namespace Lattice.Core.Tracing;

/// <summary>
/// Events of one or several nodes in causal order: by Lamport time, and by node if that is equal. Only concurrent events can have
/// the same Lamport time.
/// </summary>
/// <param name="Events">The events in that order.</param>
public sealed record MergedTrace(IReadOnlyList<TraceEvent> Events)
{
    /// <summary>Merges the traces of several nodes.</summary>
    /// <param name="traces">Events of each node, in any order.</param>
    /// <param name="newest">Maximum number of events; the latest are kept.</param>
    public static MergedTrace Join(IEnumerable<IReadOnlyList<TraceEvent>> traces, int newest = int.MaxValue)
    {
        ArgumentNullException.ThrowIfNull(traces);
        ArgumentOutOfRangeException.ThrowIfNegative(newest);
        var events = new List<TraceEvent>();
        foreach (IReadOnlyList<TraceEvent> trace in traces)
        {
            events.AddRange(trace);
        }

        events.Sort(static (a, b) => a.Lamport != b.Lamport ? a.Lamport.CompareTo(b.Lamport) : a.Node.CompareTo(b.Node));
        return new MergedTrace(events.Count > newest ? events[^newest..] : events);
    }

    /// <summary>Describes an event in a sentence, without time, node and group.</summary>
    public static string Sentence(TraceEvent traceEvent) => TraceText.Describe(traceEvent);

    /// <summary>Returns a line for each event: Lamport time, time, node, group, sentence.</summary>
    internal IEnumerable<string> Lines()
    {
        foreach (TraceEvent traceEvent in Events)
        {
            string group = traceEvent.Group == TraceEvent.NodeLevel ? "-" : traceEvent.Group.ToString(CultureInfo.InvariantCulture);
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"{traceEvent.Lamport}  {traceEvent.Time:yyyy-MM-dd HH:mm:ss.ffffff}  node {traceEvent.Node}  group "
                    + $"{group}  {TraceText.Describe(traceEvent)}"
            );
        }
    }
}

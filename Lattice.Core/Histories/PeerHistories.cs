using System.Collections.Concurrent;
using Lattice.Core.Consensus;
using Lattice.Core.Startup;

namespace Lattice.Core.Histories;

/// <summary>Keeps the frames of other histories away from the replicas, and exchanges reports with their senders. Thread-safe.</summary>
public sealed class PeerHistories
{
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);

    private readonly NodeHistory _own;
    private readonly NodeCoreOptions _options;
    private readonly NodeDevices _devices;
    private readonly ConcurrentDictionary<int, (HistoryReport Report, long HeardAt)> _reports = new();

    // The peers whose last frame was of another history, each with the time at which this node has last told it its own.
    private readonly ConcurrentDictionary<int, (ulong Id, long ToldAt)> _others = new();

    internal PeerHistories(NodeHistory own, NodeCoreOptions options, NodeDevices devices) =>
        (_own, _options, _devices) = (own, options, devices);

    /// <summary>The last report of each peer with another history, and the time since then.</summary>
    public IEnumerable<(HistoryReport Report, TimeSpan Age)> Others =>
        from peer in _reports
        where HasOther(peer.Key) && !History.Match(_own.Id, peer.Value.Report.Id)
        orderby peer.Key
        select (peer.Value.Report, _devices.Time.GetElapsedTime(peer.Value.HeardAt));

    public bool HasOther(int node) => _others.TryGetValue(node, out var other) && !History.Match(_own.Id, other.Id);

    /// <summary>Whether a node has reported that it has this node's history.</summary>
    public bool Shares(int node) => node == _options.Node || (_reports.TryGetValue(node, out var last) && last.Report.Id == _own.Id);

    /// <summary>Returns whether the replicas may get the messages of a frame.</summary>
    internal bool Admits(int sender, ulong history)
    {
        bool isKnown = _others.TryGetValue(sender, out var known);
        if (History.Match(_own.Id, history))
        {
            _ = isKnown && _others.TryRemove(sender, out _);
            return !_own.HasEnded;
        }

        if (!isKnown || known.Id != history || _devices.Time.GetElapsedTime(known.ToldAt) >= AskInterval)
        {
            _others[sender] = (history, _devices.Time.GetTimestamp());
            Ask([sender]);
        }

        return false;
    }

    /// <summary>Notes the report in a message, and lets the node meet its histories.</summary>
    internal HistoryReport Read(Message message)
    {
        var report = HistoryReport.Decode(message.Data.Span);
        if ((report.Successor ?? report.Own) is { } newest)
        {
            _own.Meet(newest, report.HasLeader);
        }

        // Only now, or the status could take a later history for an unrelated one.
        _reports[message.From] = (report, _devices.Time.GetTimestamp());
        return report;
    }

    /// <summary>Sends this node's report, and asks for those of the receivers.</summary>
    /// <param name="survey">The id of a <see cref="HistorySurvey"/>; 0: none.</param>
    internal void Ask(int[] nodes, ulong survey = 0) => Send(MessageKind.History, nodes, survey);

    internal void Answer(Message question) => Send(MessageKind.HistoryReply, [question.From], question.Context);

    private void Send(MessageKind kind, int[] nodes, ulong survey)
    {
        if (nodes.Length == 0)
        {
            return;
        }

        var message = new Message
        {
            Kind = kind,
            From = _options.Node,
            Context = survey,
            Data = _own.Report().Encode(),
        };
        Array.ForEach(nodes, node => _devices.Transport.Send(0, message with { To = node }));
        _devices.Transport.Flush();
    }
}

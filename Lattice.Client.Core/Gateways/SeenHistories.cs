using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Gateways;

/// <summary>The histories of its cluster that a client has seen. It never returns to one that another has ended. Thread-safe.</summary>
internal sealed class SeenHistories
{
    // Several times as many as one greeting names.
    private const int MostEnded = 4096;

    private readonly Lock _gate = new();
    private volatile HistoryIds _current = HistoryIds.None;

    /// <summary>The history that the client uses. Its id is 0 if it has seen none.</summary>
    public HistoryIds Current => _current;

    /// <summary>Whether reads and writes may go to a node with this history. Empty nodes have none.</summary>
    public bool Admits(ulong history) => history == 0 || history == _current.Id;

    public bool HasEnded(ulong history) => _current.Ended.Contains(history);

    /// <summary>Notes the history in a greeting, and follows it if it ends the current one.</summary>
    public void See(HistoryIds greeted)
    {
        lock (_gate)
        {
            bool hasEnded = _current.Id == 0 || greeted.Ended.Contains(_current.Id);
            bool saysMore = greeted.Id == _current.Id && _current.Kept is null;
            HistoryIds next = hasEnded || saysMore ? greeted : _current;
            ulong[] ended = [.. _current.Ended.Union(greeted.Ended).TakeLast(MostEnded)];
            _current = (ended.Contains(next.Id) ? HistoryIds.None : next) with { Ended = ended };
        }
    }

    /// <summary>Changes to a history that has not ended. Nodes that were restored onto new disks do not know the current one.</summary>
    public void ChangeTo(HistoryIds history)
    {
        lock (_gate)
        {
            _current = history.Id == 0 || HasEnded(history.Id) ? _current : history with { Ended = _current.Ended };
        }
    }
}

using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Gateways;

/// <summary>The histories of its cluster that a client has seen. It never returns to one that another has ended. Thread-safe.</summary>
internal sealed class SeenHistories
{
    // Several times as many as one greeting names.
    private const int MostEnded = 4096;

    private readonly Lock _gate = new();
    private volatile HistoryIds _current = HistoryIds.None;

    /// <summary>The history that the client uses; 0: it has seen none.</summary>
    public ulong Current => _current.Id;

    /// <summary>Whether reads and writes may go to a node with this history. Empty nodes have none.</summary>
    public bool Admits(ulong history) => history == 0 || history == Current;

    public bool HasEnded(ulong history) => _current.Ended.Contains(history);

    /// <summary>Notes the history in a greeting, and follows it if it ends the current one.</summary>
    public void See(HistoryIds greeted)
    {
        lock (_gate)
        {
            ulong next = Current == 0 || greeted.Ended.Contains(Current) ? greeted.Id : Current;
            ulong[] ended = [.. _current.Ended.Union(greeted.Ended).TakeLast(MostEnded)];
            _current = new HistoryIds(ended.Contains(next) ? 0 : next, ended);
        }
    }

    /// <summary>Changes to a history that has not ended. Nodes that were restored onto new disks do not know the current one.</summary>
    public void ChangeTo(ulong history)
    {
        lock (_gate)
        {
            _current = history == 0 || HasEnded(history) ? _current : _current with { Id = history };
        }
    }
}

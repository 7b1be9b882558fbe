using Lattice.Etcd.Mvcc;

namespace Lattice.Etcd.Keys;

/// <summary>One watch of a stream.</summary>
internal sealed class Watcher(WatchSession session, long id, EtcdRange range, WatchCreateRequest request)
{
    private readonly bool _skipsPuts = request.Filters.Contains(WatchFilter.Noput);
    private readonly bool _skipsDeletes = request.Filters.Contains(WatchFilter.Nodelete);

    public WatchSession Session => session;

    public long Id => id;

    public EtcdRange Range => range;

    public WatchCreateRequest Request => request;

    /// <summary>No change before this revision is still to be added to <see cref="Pending"/>.</summary>
    public long Next { get; set; }

    /// <summary>Whether new changes are pushed to the watcher. Otherwise it reads the history.</summary>
    public bool IsSynced { get; set; }

    /// <summary>Whether the watcher has had no events since the last progress notification.</summary>
    public bool IsIdle { get; set; } = true;

    /// <summary>Whole revisions that wait to be sent. The lists are shared with other watchers of the range.</summary>
    public List<List<Change>> Pending { get; set; } = [];

    /// <summary>Returns null if the watcher does not want the change.</summary>
    public Event? EventOf(Change change)
    {
        bool isDelete = change.Current.Version == 0;
        return (isDelete ? _skipsDeletes : _skipsPuts) || change.Current.Key.IsEmpty || change.Current.ModRevision < request.StartRevision
            ? null
            : new Event
            {
                Type = isDelete ? EventType.Delete : EventType.Put,
                Kv = change.Current.Checked(),
                PrevKv = request.PrevKv ? change.Previous?.Checked() : null,
            };
    }
}

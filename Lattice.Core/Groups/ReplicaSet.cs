using System.Collections.Concurrent;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Groups;

/// <summary>
/// The replicas of a node. Creates those that the catalog places here, and deletes the data of retired ones. The catalog alone never
/// deletes a replica, since it may be outdated or restored from a backup: the group's leader has to confirm the removal.
/// </summary>
internal sealed class ReplicaSet(
    IReplicaContext context,
    ReplicaFactory factory,
    NodeIdentityFile identity,
    WriteAheadLog log,
    IStateEngine engine
)
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<uint, Replica> _replicas = new();
    private readonly ConcurrentQueue<uint> _retired = new();
    private readonly ConcurrentDictionary<uint, bool> _requested = new();

    // Deleted groups, each with the log record from which on the deletion is durable.
    private readonly Dictionary<uint, long> _erased = [];
    private volatile Replica[] _all = [];

    /// <summary>The replicas, ordered by group. The array is replaced, never changed.</summary>
    public Replica[] All => _all;

    public Replica? Find(uint group) => _replicas.GetValueOrDefault(group);

    public Replica OpenSystemGroup() => Add(factory.CreateSystemGroup(context));

    /// <summary>Opens the data groups of the first catalog that the process knows.</summary>
    public void OpenDataGroups()
    {
        lock (_gate)
        {
            Open(context.Catalog);
        }
    }

    /// <summary>The next <see cref="Update"/> deletes the data of a retired replica.</summary>
    public void Retired(uint group) => _retired.Enqueue(group);

    /// <summary>The next <see cref="Update"/> creates an empty replica of a group that is placed on other nodes.</summary>
    public void Request(uint group) => _requested[group] = true;

    /// <summary>Deletes and creates replicas. Blocks on the disk, so no replica's thread may call it.</summary>
    /// <returns>False: it has to be called again, because the volume is full or the log is not flushed yet.</returns>
    public bool Update()
    {
        lock (_gate)
        {
            try
            {
                // The generation comes first: after a crash it tells that the rest of the data is incomplete.
                for (; _retired.TryPeek(out uint group); _retired.TryDequeue(out _))
                {
                    _replicas.TryRemove(group, out _);
                    _all = Array.FindAll(_all, replica => replica.Group != group);
                    identity.NextGeneration(group);
                }

                SystemCatalog catalog = context.Catalog;
                bool isDone = true;
                foreach (uint group in catalog.Groups.Select(record => record.Id).Where(IsDeleted))
                {
                    Erase(group);
                    isDone &= !IsWanted(catalog, group) || TryBeginGeneration(group);
                }

                Open(catalog);
                return isDone;
            }
            catch (DiskFullException)
            {
                return false;
            }
        }
    }

    /// <summary>Ends and removes all replicas, and leaves their data as it is. No thread runs them any more.</summary>
    public void Abandon()
    {
        Replica[] former = _all;
        _all = [];
        _replicas.Clear();
        Array.ForEach(former, replica => replica.Abandon());
    }

    private Replica Add(Replica replica)
    {
        int place = Array.FindLastIndex(_all, other => other.Group < replica.Group) + 1;
        _all = [.. _all.AsSpan(0, place), replica, .. _all.AsSpan(place)];
        return _replicas[replica.Group] = replica;
    }

    private bool IsDeleted(uint group) => identity.Identity.Generations.IsDeleted(group);

    private bool IsWanted(SystemCatalog catalog, uint group) =>
        catalog.IsOn(group, identity.Identity.Node) || _requested.ContainsKey(group);

    private void Erase(uint group)
    {
        if (!_erased.ContainsKey(group))
        {
            log.RemoveGroup(group);
            factory.Cache.RemoveGroup(group);
            factory.Heads.Close(group);
            EpochCleanup.DropGroup(engine, group);
            engine.Flush();
            _erased[group] = log.AppendedSequence;
        }
    }

    private bool TryBeginGeneration(uint group)
    {
        if (log.SyncedSequence < _erased[group])
        {
            return false;
        }

        identity.NextGeneration(group);
        _erased.Remove(group);
        return true;
    }

    private void Open(SystemCatalog catalog)
    {
        // A group that is moving away still needs the replicas that have data, and those with which it begins.
        HashSet<uint> logged = [.. log.Groups];
        bool HasData(uint group) => logged.Contains(group) || engine.Get(StateKeys.Root(group)) is not null;
        IEnumerable<GroupRecord> missing = catalog.Groups.Where(g =>
            !_replicas.ContainsKey(g.Id) && !IsDeleted(g.Id) && (IsWanted(catalog, g.Id) || factory.IsInitialMember(g) || HasData(g.Id))
        );
        foreach (Replica replica in factory.CreateDataGroups(catalog, missing, context))
        {
            bool leadsFirst = factory.LeadsFirst(replica, context);
            Add(replica);
            _requested.TryRemove(replica.Group, out _);
            context.Events.QuiescenceEnded();
            if (leadsFirst)
            {
                replica.Do(static r => r.Raft.Campaign());
            }
        }
    }
}

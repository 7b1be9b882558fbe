using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Mvcc;

/// <param name="Compacted">Oldest revision that can be read; -1 before the first compaction.</param>
/// <param name="Alarm">Member that raised NOSPACE; 0: none.</param>
internal readonly record struct StoreState(long Revision, long Compacted, ulong Alarm, Users Users);

internal readonly record struct Savepoint(StoreState State, int Mutations, int LeaseChanges, int MutationBytes);

/// <summary>
/// Keys and leases in memory. The same mutations give the same store on every node. They are tentative until <see cref="Commit"/>:
/// readers do not see them, because they read at the committed revision. Not thread-safe.
/// </summary>
internal sealed class Store
{
    private const int LeaseOverhead = 200;

    private readonly Dictionary<long, Lease> _leases = [];
    private readonly Dictionary<string, long> _leasesOfOwners = new(StringComparer.Ordinal);
    private readonly Stack<(long Id, Lease? Before)> _leaseChanges = [];
    private readonly List<Mutation> _mutations = [];

    public VersionIndex Index { get; } = new();

    public StoreState Committed { get; private set; } = new(1, -1, 0, Users.None);

    /// <summary>The state after the tentative mutations.</summary>
    public StoreState Latest { get; private set; } = new(1, -1, 0, Users.None);

    /// <summary>The leases after the tentative mutations.</summary>
    public IReadOnlyDictionary<long, Lease> Leases => _leases;

    /// <summary>The tentative mutations.</summary>
    public IReadOnlyList<Mutation> Mutations => _mutations;

    /// <summary>Encoded size of the tentative mutations.</summary>
    public int MutationBytes { get; private set; }

    public long Bytes => Index.Bytes + ((long)LeaseOverhead * _leases.Count);

    public Savepoint Savepoint => new(Latest, _mutations.Count, _leaseChanges.Count, MutationBytes);

    /// <summary>Returns the part of <see cref="Bytes"/> that a token's keys, their history and its leases take.</summary>
    public long BytesOf(SpaceShare share) =>
        share.Prefixes.Sum(Index.BytesUnder) + (LeaseOverhead * _leasesOfOwners.GetValueOrDefault(share.Owner));

    public void Apply(Mutation mutation)
    {
        _mutations.Add(mutation);
        MutationBytes += 1 + CodedOutputStream.ComputeMessageSize(mutation);
        switch (mutation.KindCase)
        {
            case Mutation.KindOneofCase.Put:
                Put(mutation.Put, mutation.Revision);
                break;
            case Mutation.KindOneofCase.Delete:
                var range = new EtcdRange(mutation.Delete.Key, mutation.Delete.RangeEnd);
                Delete([.. Index.Range(range).Select(version => version.Checked().Key)], mutation.Revision);
                break;
            case Mutation.KindOneofCase.Grant:
                AddLease(mutation.Grant);
                _leaseChanges.Push((mutation.Grant.ID, null));
                break;
            case Mutation.KindOneofCase.Revoke:
                _leaseChanges.Push((mutation.Revoke, RemoveLease(mutation.Revoke)));
                Delete(Index.KeysOf(mutation.Revoke), mutation.Revision);
                break;
            case Mutation.KindOneofCase.Compact:
                Latest = Latest with { Compacted = mutation.Compact };
                break;
            case Mutation.KindOneofCase.Alarm:
                Latest = Latest with { Alarm = mutation.Alarm };
                break;
            case Mutation.KindOneofCase.Auth:
                Latest = Latest with { Users = new Users(mutation.Auth) };
                break;
            default:
                throw new InvalidDataException("The log has a mutation of an unknown kind.");
        }
    }

    public void Commit()
    {
        if (Latest.Compacted != Committed.Compacted)
        {
            Index.Compact(Latest.Compacted);
        }

        (Committed, MutationBytes) = (Latest, 0);
        _mutations.Clear();
        _leaseChanges.Clear();
    }

    public void Rollback() => Rollback(new Savepoint(Committed, 0, 0, 0));

    public void Rollback(Savepoint to)
    {
        Index.Truncate(to.State.Revision);
        (Latest, MutationBytes) = (to.State, to.MutationBytes);
        _mutations.RemoveRange(to.Mutations, _mutations.Count - to.Mutations);
        while (_leaseChanges.Count > to.LeaseChanges)
        {
            (long id, Lease? before) = _leaseChanges.Pop();
            RemoveLease(id);
            if (before is not null)
            {
                AddLease(before);
            }
        }
    }

    public StoreImage Capture() =>
        _mutations.Count == 0
            ? new StoreImage(Committed, [.. _leases.Values], Index.Capture(Committed.Compacted), Index.Digest)
            : throw new InvalidOperationException("An image must not contain tentative mutations.");

    /// <summary>Checks the versions of the tentative mutations.</summary>
    public void CheckTentative()
    {
        for (int i = Index.PositionOf(Committed.Revision + 1); i < Index.Changes.Count; i++)
        {
            Index.Changes[i].Current.Checked();
        }
    }

    public void Load(ImagePart part)
    {
        Committed = Latest = new StoreState(
            part.Revision,
            part.Compacted,
            part.Alarm,
            part.Auth is null ? Latest.Users : new Users(part.Auth)
        );
        foreach (Lease lease in part.Leases)
        {
            AddLease(lease);
        }

        foreach (KeyValue version in part.Versions)
        {
            Index.Append(version, isChange: version.ModRevision >= part.Compacted);
        }
    }

    private void AddLease(Lease lease)
    {
        _leases.Add(lease.ID, lease);
        _leasesOfOwners.AddOrRemove(lease.Owner, 1);
    }

    private Lease? RemoveLease(long id)
    {
        if (_leases.Remove(id, out Lease? lease))
        {
            _leasesOfOwners.AddOrRemove(lease.Owner, -1);
        }

        return lease;
    }

    private void Put(PutRequest put, long revision)
    {
        KeyValue? previous = Index.Get(put.Key)?.Checked();
        Append(
            new KeyValue
            {
                Key = put.Key,
                Value = put.IgnoreValue ? previous!.Value : put.Value,
                Lease = put.IgnoreLease ? previous!.Lease : put.Lease,
                CreateRevision = previous?.CreateRevision ?? revision,
                ModRevision = revision,
                Version = (previous?.Version ?? 0) + 1,
            }
        );
    }

    private void Delete(ByteString[] keys, long revision)
    {
        foreach (ByteString key in keys)
        {
            Append(new KeyValue { Key = key, ModRevision = revision });
        }
    }

    private void Append(KeyValue version)
    {
        Index.Append(version);
        Latest = Latest with { Revision = version.ModRevision };
    }
}

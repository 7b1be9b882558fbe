using Grpc.Core;
using Lattice.Etcd.Mvcc;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Sequencing;

/// <summary>Turns proposals into tentative mutations and replies, during one epoch.</summary>
internal sealed class ProposalExecutor
{
    /// <summary>Limit of the keys and values in a reply, which may have to be sent to another node.</summary>
    public const int MaxReplyBytes = 64 << 20;

    private const long MinLeaseSeconds = 2;
    private const long MaxLeaseSeconds = 9_000_000_000;
    private const int MaxExpiriesPerEntry = 1000;

    // Upper bound for the size of a mutation without a key.
    private const int SmallMutationBytes = 32;

    private readonly Store _store;
    private readonly LayerOptions _options;
    private readonly FailureLog _log;
    private readonly LeaseTimers _timers;
    private readonly IEtcdGroup _group;
    private readonly int _maxMutationBytes;

    public ProposalExecutor(Store store, IEtcdGroup group, int maxMutationBytes, LayerOptions options, FailureLog log)
    {
        (_store, _group, _maxMutationBytes, _options, _log) = (store, group, maxMutationBytes, options, log);
        _timers = new LeaseTimers(options.Time);
        foreach (Lease lease in store.Leases.Values)
        {
            _timers.Restart(lease);
        }
    }

    private bool IsFull => _store.MutationBytes + SmallMutationBytes > _maxMutationBytes;

    /// <summary>Compacts the history and revokes leases when that is due. Called at the beginning of an entry.</summary>
    public void Expire(List<PendingProposal> batch, HistoryAge history)
    {
        // A renewal that has waited for a slow commit still counts: no client has seen the lease end.
        foreach (PendingProposal pending in batch.Where(pending => pending.Proposal.HasRenew && MayUseLeases(pending.Proposal)))
        {
            Renew(pending.Proposal.Renew);
        }

        if (history.FindCompaction(_store) is { } oldest)
        {
            Compact(oldest);
        }

        for (int i = 0; i < MaxExpiriesPerEntry && !IsFull && _timers.Expired is { } id; i++)
        {
            Revoke(id);
        }
    }

    /// <summary>
    /// After a restore, clients may know revisions of the abandoned history. This continues above them, at the microseconds since 1970.
    /// </summary>
    public void SkipAbandonedRevisions()
    {
        long revision = Math.Max(_group.CalendarMs * TimeSpan.MicrosecondsPerMillisecond, _store.Latest.Revision + (1 << 20));

        // Only a changed key sets the revision in the format of the journal. Clients cannot use the empty key.
        _store.Apply(new Mutation { Revision = revision, Put = new PutRequest() });
        _store.Apply(new Mutation { Revision = revision, Delete = new DeleteRangeRequest() });
    }

    public Reply Execute(Proposal proposal)
    {
        if (IsFull)
        {
            return PendingProposal.Retry;
        }

        Savepoint before = _store.Savepoint;
        try
        {
            Reply reply = proposal.KindCase switch
            {
                _ when proposal.AuthRevision != 0 && proposal.AuthRevision != _store.Latest.Users.State.Revision =>
                    throw Errors.OldAuthRevision,
                _ when !MayUseLeases(proposal) => throw Errors.PermissionDenied,
                Proposal.KindOneofCase.Operation => Write(proposal.Operation, proposal.Share, before),
                Proposal.KindOneofCase.Compact => Compact(proposal.Compact),
                Proposal.KindOneofCase.Grant => Grant(proposal.Grant, proposal.Caller?.Name ?? "", proposal.Share),
                Proposal.KindOneofCase.Revoke => Revoke(proposal.Revoke),
                Proposal.KindOneofCase.Renew => Renew(proposal.Renew),
                Proposal.KindOneofCase.TimeToLive => TimeToLive(proposal.TimeToLive),
                Proposal.KindOneofCase.Leases => List(new LeaseAccess(_store, proposal.Caller, writes: false)),
                Proposal.KindOneofCase.Alarm => Alarm(proposal.Alarm),
                Proposal.KindOneofCase.Auth => ReplaceUsers(proposal.Auth, before),
                _ => throw Errors.Unsupported("Upgrade the leader"),
            };
            reply.Revision = _store.Latest.Revision;
            return reply;
        }
        catch (RpcException e)
        {
            _store.Rollback(before);
            return e.ToReply();
        }
    }

    private bool MayUseLeases(Proposal proposal)
    {
        if (proposal.Caller is null)
        {
            return true;
        }

        var access = new LeaseAccess(_store, proposal.Caller, writes: proposal.KindCase != Proposal.KindOneofCase.TimeToLive);
        return proposal.KindCase switch
        {
            Proposal.KindOneofCase.Operation => !proposal.Operation.Contains(op => op.RequestPut is { } put && !access.Permits(put.Lease)),
            Proposal.KindOneofCase.Revoke => access.Permits(proposal.Revoke, touchesKeys: true),
            Proposal.KindOneofCase.Renew => access.Permits(proposal.Renew),
            Proposal.KindOneofCase.TimeToLive => access.Permits(proposal.TimeToLive.ID, proposal.TimeToLive.Keys),
            _ => true,
        };
    }

    private Reply List(LeaseAccess access) =>
        new() { Leases = new() { Leases = { _timers.Ids.Where(id => access.Permits(id)).Select(id => new Lease { ID = id }) } } };

    private Reply ReplaceUsers(AuthState state, Savepoint before)
    {
        _store.Apply(new Mutation { Auth = state });
        return UndoIfTooLarge(before) ?? new Reply();
    }

    /// <summary>Returns null if the entry has room for the mutations since the savepoint.</summary>
    private Reply? UndoIfTooLarge(Savepoint before)
    {
        if (_store.MutationBytes <= _maxMutationBytes)
        {
            return null;
        }

        bool fitsAlone = _store.MutationBytes - before.MutationBytes <= _maxMutationBytes;
        _store.Rollback(before);
        return fitsAlone ? new Reply { Retry = true } : Errors.RequestTooLarge.ToReply();
    }

    private Reply Write(RequestOp request, SpaceShare? share, Savepoint before)
    {
        bool puts = request.Contains(static op => op.RequestPut is not null);
        if (puts && _store.Latest.Alarm != 0)
        {
            return NoSpace();
        }

        ResponseOp response = new Transaction(_store, _store.Latest, MaxReplyBytes).Execute(request);
        if (UndoIfTooLarge(before) is { } tooLarge)
        {
            return tooLarge;
        }

        if (puts)
        {
            ThrowIfExceeded(share);
        }

        if (puts && _store.Bytes > _options.QuotaBytes)
        {
            _store.Rollback(before);
            return NoSpace();
        }

        return new Reply { Operation = response };
    }

    /// <summary>Checks the state after a token's mutations. Its rejection raises no alarm, so other tokens go on writing.</summary>
    private void ThrowIfExceeded(SpaceShare? share)
    {
        if (share is null)
        {
            return;
        }

        long own = _store.BytesOf(share);
        if (share.QuotaBytes > 0 && own > share.QuotaBytes)
        {
            throw Errors.OverShare(share.Owner, FormattableString.Invariant($"its quota of {share.QuotaBytes:N0} bytes"));
        }

        if (FairShare.IsExceeded(own, _store.Bytes, _options.QuotaBytes))
        {
            throw Errors.OverShare(share.Owner, "its share of [etcd] quota_mb");
        }
    }

    private Reply NoSpace()
    {
        if (_store.Latest.Alarm == 0)
        {
            _store.Apply(new Mutation { Alarm = (ulong)_group.Node });
            _log.QuotaExceeded(_options.QuotaBytes);
        }

        return Errors.NoSpace.ToReply();
    }

    private Reply Compact(long revision)
    {
        if (revision <= _store.Latest.Compacted || revision > _store.Latest.Revision)
        {
            throw revision > _store.Latest.Revision ? Errors.FutureRevision : Errors.Compacted;
        }

        _store.Apply(new Mutation { Compact = revision });
        return new Reply();
    }

    private Reply Grant(LeaseGrantRequest request, string owner, SpaceShare? share)
    {
        if (_store.Latest.Alarm != 0 || _store.Bytes > _options.QuotaBytes)
        {
            return NoSpace();
        }

        if (request.TTL > MaxLeaseSeconds || _store.Leases.ContainsKey(request.ID))
        {
            throw request.TTL > MaxLeaseSeconds ? Errors.LeaseTooLong : Errors.LeaseExists;
        }

        var lease = new Lease
        {
            ID = request.ID,
            TTL = Math.Max(request.TTL, MinLeaseSeconds),
            Owner = owner,
        };
        while (lease.ID == 0 || _store.Leases.ContainsKey(lease.ID))
        {
            lease.ID = _group.Random.NextInt64();
        }

        _store.Apply(new Mutation { Grant = lease });
        ThrowIfExceeded(share);
        _timers.Restart(lease);
        return new Reply
        {
            Lease = new LeaseResponse { ID = lease.ID, TTL = lease.TTL },
        };
    }

    private Reply Revoke(long id)
    {
        if (!_store.Leases.ContainsKey(id))
        {
            throw Errors.LeaseNotFound;
        }

        _store.Apply(new Mutation { Revision = _store.Latest.Revision + 1, Revoke = id });
        _timers.Remove(id);
        return new Reply();
    }

    private Reply Renew(long id)
    {
        if (_store.Leases.TryGetValue(id, out Lease? lease))
        {
            _timers.Restart(lease);
        }

        return new Reply
        {
            Lease = new LeaseResponse { ID = id, TTL = lease?.TTL ?? 0 },
        };
    }

    private Reply TimeToLive(LeaseRequest request)
    {
        var response = new LeaseResponse { ID = request.ID, TTL = -1 };
        if (_store.Leases.TryGetValue(request.ID, out Lease? lease))
        {
            (response.TTL, response.GrantedTTL) = (Math.Max((long)_timers.Remaining(lease.ID).TotalSeconds, 0), lease.TTL);
            response.Keys.AddRange(request.Keys ? _store.Index.KeysOf(lease.ID) : []);
        }

        return new Reply { Lease = response };
    }

    private Reply Alarm(AlarmRequest request)
    {
        ulong member = _store.Latest.Alarm;
        switch (request.Action, request.Alarm)
        {
            case (AlarmAction.Get, AlarmType.None or AlarmType.Nospace):
                break;
            case (AlarmAction.Activate, AlarmType.Nospace):
                member = request.MemberID == 0 ? (ulong)_group.Node : request.MemberID;
                _store.Apply(new Mutation { Alarm = member });
                break;
            case (AlarmAction.Activate, _):
                throw Errors.Unsupported("NOSPACE is the only alarm");
            case (AlarmAction.Deactivate, AlarmType.Nospace):
                _store.Apply(new Mutation { Alarm = 0 });
                break;
            default:
                member = 0;
                break;
        }

        var response = new AlarmResponse();
        response.Alarms.AddRange(member == 0 ? [] : [new AlarmMember { MemberID = member, Alarm = AlarmType.Nospace }]);
        return new Reply { Alarms = response };
    }
}

using System.IO.Hashing;
using System.Security.Cryptography;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Snapshots;
using Lattice.Node.Withdrawals;

namespace Lattice.Etcd.Services;

/// <summary>The services Maintenance and Cluster.</summary>
internal sealed class MaintenanceService(EtcdLayer layer, IEtcdAdministration administration)
{
    /// <summary>The version of etcd whose behavior the endpoint has. Clients choose features and paths by it.</summary>
    public const string Version = "3.5.24";

    private const string Name = "etcdserverpb.Maintenance/";
    private const int BlobBytes = 256 << 10;

    // A node without a majority reports its status, too.
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);

    public void AddTo(IMethodTable table)
    {
        // As in etcd 3.5, users do not protect the status. So a node reports it while it loads them.
        LatticeRole ofStatus = administration.RequiresTokens ? LatticeRole.Read : LatticeRole.None;
        table.Unary<EmptyRequest, StatusResponse>(new($"{Name}Status", ofStatus, "maintenance/status"), (_, call) => StatusAsync(call));
        table.Unary<AlarmRequest, AlarmResponse>(new($"{Name}Alarm", LatticeRole.Read, "maintenance/alarm"), AlarmAsync);
        table.Unary<EmptyRequest, EmptyResponse>(new($"{Name}Defragment", LatticeRole.Admin, "maintenance/defragment"), (_, _) =>
            Task.FromResult(new EmptyResponse())
        );
        table.Unary<HashRequest, HashResponse>(new($"{Name}Hash", LatticeRole.Admin, "maintenance/hash"), HashAsync);
        table.Unary<HashRequest, HashResponse>(new($"{Name}HashKV", LatticeRole.Admin, "maintenance/hashkv"), HashAsync);
        table.Streaming<EmptyRequest, SnapshotResponse>(
            new($"{Name}Snapshot", LatticeRole.Admin, "maintenance/snapshot"),
            (_, send, call) => SnapshotAsync(send, call)
        );
        table.Unary<MoveLeaderRequest, EmptyResponse>(
            new($"{Name}MoveLeader", LatticeRole.Admin, "maintenance/transfer-leadership"),
            MoveLeaderAsync
        );

        // Clients discover the members before they authenticate.
        table.Unary<EmptyRequest, MemberListResponse>(
            new("etcdserverpb.Cluster/MemberList", LatticeRole.None, "cluster/member/list"),
            async (_, _) => new MemberListResponse { Header = layer.Header(0), Members = { await administration.GetMembersAsync() } }
        );
        foreach (string change in (string[])["Add", "Remove", "Update", "Promote"])
        {
            var route = new Route($"etcdserverpb.Cluster/Member{change}", LatticeRole.Admin, $"cluster/member/{change.ToLowerInvariant()}");
            table.Unary<EmptyRequest, EmptyResponse>(route, (_, _) =>
                throw Errors.Unsupported("Use 'lattice admin add-node' and 'lattice admin remove-node'")
            );
        }
    }

    private async Task<StatusResponse> StatusAsync(Call call)
    {
        await layer.Barrier.TryPassAsync(StatusTimeout, call.Cancellation);
        (StoreState state, long bytes) = layer.Space.Read(store => (store.Committed, store.Bytes));
        var status = new StatusResponse
        {
            Header = layer.Header(state.Revision),
            Version = Version,
            DbSize = bytes,
            DbSizeInUse = bytes,
            Leader = (ulong)layer.Group.Leader,
        };
        (status.RaftTerm, status.RaftIndex, status.RaftAppliedIndex) = layer.Group.Raft;
        status.Errors.AddRange(status.Leader == 0 ? [Errors.NoLeader.Status.Detail] : []);
        status.Errors.AddRange(state.Alarm != 0 ? [$"memberID:{state.Alarm} alarm:NOSPACE "] : []);
        return status;
    }

    private async Task<AlarmResponse> AlarmAsync(AlarmRequest request, Call call)
    {
        LatticeRole role = request.Action == AlarmAction.Get ? LatticeRole.Read : LatticeRole.Admin;
        return (await call.ProposeAsync(layer, new Proposal { Alarm = request }, role)).Alarms;
    }

    private async Task<HashResponse> HashAsync(HashRequest request, Call call)
    {
        StoreImage image = await CaptureAsync(call);
        long revision = request.Revision > 0 ? request.Revision : image.State.Revision;
        if (revision < image.State.Compacted || revision > image.State.Revision)
        {
            throw revision < image.State.Compacted ? Errors.Compacted : Errors.FutureRevision;
        }

        // A sum, because the order of the oldest versions differs between nodes.
        uint hash = image
            .Versions.Where(v => v.ModRevision <= revision)
            .Aggregate(0U, (sum, v) => sum + XxHash32.HashToUInt32(v.ToByteArray()));
        return new HashResponse
        {
            Header = layer.Header(image.State.Revision),
            Hash = hash,
            CompactRevision = image.State.Compacted,
        };
    }

    private async Task SnapshotAsync(Send<SnapshotResponse> send, Call call)
    {
        WithdrawalList withdrawals = administration.Withdrawals.Known;
        StoreImage image = await CaptureAsync(call);
        AuthState users = image.State.Users.Without(withdrawals).State.Clone();

        // etcd has no tokens. It is protected by its users instead, which needs the user root.
        users.Enabled |=
            administration.RequiresTokens && users.Users.Any(user => user.Name == Users.Root && user.Roles.Contains(Users.Root));
        StoreState state = image.State with { Users = new Users(users) };
        BoltFile file = EtcdSnapshot.Of(image with { State = state });
        using var checksum = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        long remaining = file.Length;
        foreach (byte[] pages in file.Encode())
        {
            call.Cancellation.ThrowIfCancellationRequested();
            checksum.AppendData(pages);
            foreach (byte[] blob in pages.Chunk(BlobBytes))
            {
                remaining -= blob.Length;
                await send([new SnapshotResponse { RemainingBytes = (ulong)remaining, Blob = UnsafeByteOperations.UnsafeWrap(blob) }]);
            }
        }

        await send([new SnapshotResponse { Blob = ByteString.CopyFrom(checksum.GetHashAndReset()) }]);
    }

    /// <summary>Without a majority, the image is as old as this node's copy. A snapshot is then the way to save the keys.</summary>
    private async Task<StoreImage> CaptureAsync(Call call)
    {
        await layer.CatchUpAsync(call.Cancellation);
        StoreImage image = await layer.Space.CaptureAsync(call.Cancellation);
        await call.DemandAsync(LatticeRole.Admin);
        return image;
    }

    private async Task<EmptyResponse> MoveLeaderAsync(MoveLeaderRequest request, Call call)
    {
        if (!Array.Exists(await administration.GetMembersAsync(), member => member.ID == request.TargetID))
        {
            throw Errors.BadTransferee;
        }

        Principal caller = await call.DemandAsync(LatticeRole.Admin);
        return await administration.MoveLeaderAsync((int)request.TargetID, caller.Description, call.Cancellation) is { } failure
            ? throw Errors.Rejected(failure)
            : new EmptyResponse { Header = layer.Header() };
    }
}

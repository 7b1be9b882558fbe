using System.Diagnostics.Metrics;
using Grpc.Core;
using Lattice.Etcd.Keys;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Sequencing;
using Lattice.Etcd.Storage;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Lattice.Etcd;

/// <summary>etcd's key space on one node, without a listener (<c>docs/internals/etcd.md</c>).</summary>
internal sealed class EtcdLayer : IAsyncDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMilliseconds(300);

    // Covers an election after a hung leader.
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _draining = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Sequencer _sequencer;
    private readonly Forwarder _forwarder;
    private readonly Follower _follower;
    private readonly Task _loops;
    private long _acknowledged;

    public EtcdLayer(IEtcdGroup group, LayerOptions options, ILogger logger)
    {
        (Group, Options) = (group, options);
        var journal = new Journal(group, options.RequestTimeout, _stopping.Token);
        Log = new FailureLog(group, logger, _stopping.Token);
        Space = new KeySpace(journal, group.Withdraw);
        Barrier = new ReadBarrier(Space, Log, options.RequestTimeout, group.Time, _stopping.Token);
        _sequencer = new Sequencer(group, journal, Space, options, Log);
        _forwarder = new Forwarder(group, options.RequestTimeout);
        _follower = new Follower(group, Space, Barrier, options.RequestTimeout);

        // The loops must not inherit the trace of the request that creates the layer.
        using (ExecutionContext.SuppressFlow())
        {
            _loops = Task.WhenAll(Start(_sequencer.RunAsync), Start(_forwarder.RunAsync), Start(_follower.RunAsync));
        }
    }

    public IEtcdGroup Group { get; }

    public LayerOptions Options { get; }

    public FailureLog Log { get; }

    public KeySpace Space { get; }

    public ReadBarrier Barrier { get; }

    public ReadTurns RangeReads { get; } = new();

    /// <summary>Divides the watchers of this node among tokens and users.</summary>
    public FairShare WatcherShares { get; } = new(WatchSession.MaxWatchersPerNode);

    public bool IsIsolated => _follower.IsIsolated;

    /// <inheritdoc cref="Follower.LeaderLacksLayer"/>
    public bool LeaderLacksLayer => _follower.LeaderLacksLayer;

    /// <summary>Whether the key space is loaded, and has all writes that this node has acknowledged.</summary>
    public bool HasOwnWrites => Space.Position is not null && Space.State.Revision >= Volatile.Read(ref _acknowledged);

    /// <summary>Whether the first attempt to load the key space is still running.</summary>
    public bool IsLoading => Space.Position is null && Space.Damage is null;

    private bool HasLeader => Group.Leader != 0 && !IsIsolated;

    /// <summary>
    /// Whether this node is in contact with a leader, or gets one soon. Clients end their watches otherwise. They arrive when the leader's
    /// node has just died, and a process that was suspended has had no contact either.
    /// </summary>
    public async ValueTask<bool> HasLeaderAsync(CancellationToken cancellation) =>
        HasLeader || await Barrier.TryPassAsync(LeaderWait, cancellation) || HasLeader;

    /// <summary>Applies all committed entries. Without a majority, it applies those that this node has.</summary>
    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (!await Barrier.TryPassAsync(Group.Leader == 0 ? LeaderWait / 3 : LeaderWait, cancellation))
        {
            await Space.CatchUpLocallyAsync(cancellation);
        }
    }

    public ResponseHeader Header() => Header(Space.State.Revision);

    public ResponseHeader Header(long revision) =>
        new()
        {
            ClusterId = Group.ClusterId,
            MemberId = (ulong)Group.Node,
            Revision = revision,
            RaftTerm = Group.Raft.Term,
        };

    public void AddMetrics(Meter meter)
    {
        Add("lattice_etcd_size_bytes", () => Space.Read(store => store.Bytes), "Size of the etcd key space with its history.");
        Add("lattice_etcd_quota_bytes", () => Options.QuotaBytes, "Size at which the etcd key space rejects puts.");
        Add("lattice_etcd_revision", () => Space.State.Revision, "Revision of the etcd key space on this node.");
        Add("lattice_etcd_watchers", () => Space.Watchers.Count, "Watchers of the etcd key space on this node.");

        void Add(string name, Func<long> read, string description) => meter.CreateObservableGauge(name, read, description: description);
    }

    /// <summary>Checks all keys in memory, and halts the node if one has changed. Returns the finding; null if there is none.</summary>
    public async Task<string?> VerifyAsync()
    {
        try
        {
            await Space.CaptureAsync(_stopping.Token);
            return null;
        }
        catch (DamagedMemoryException e)
        {
            Log.Report(e);
            return e.Message;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or ObjectDisposedException)
        {
            // The key space is not loaded, or no longer.
            return null;
        }
    }

    /// <summary>For a drill: changes a bit of a value in memory. Returns false if no key has a value.</summary>
    public bool FlipBit() =>
        Space.Read(store =>
        {
            if (
                store.Index.Range(new EtcdRange(EtcdRange.Zero, EtcdRange.Zero)).FirstOrDefault(key => !key.Value.IsEmpty)
                is not { } version
            )
            {
                return false;
            }

            version.Value = ByteString.CopyFrom([(byte)(version.Value[0] ^ 1), .. version.Value.Span[1..]]);
            return true;
        });

    /// <summary>Executes a proposal on the sequencer. A write is repeated only if it is known to have had no effect.</summary>
    public async Task<Reply> ProposeAsync(Proposal proposal, CancellationToken cancellation, string sender = "")
    {
        if (proposal.Operation?.CalculateSize() > Options.MaxRequestBytes)
        {
            throw Errors.RequestTooLarge;
        }

        bool isIdempotent = proposal is { HasRenew: true } or { TimeToLive: not null } or { Leases: not null } or { Import: not null };
        for (var retry = new RetryTimer(Group.Time, Options.RequestTimeout, cancellation); !retry.IsOver; )
        {
            int leader = Group.Leader;
            if (leader != 0)
            {
                PendingProposal pending = (leader == Group.Node ? _sequencer.Queue : _forwarder.Queue).Add(proposal, sender);
                await pending.Task.WaitAtMostAsync(retry.Left, Group.Time, cancellation);
                if (pending.TrySetCanceled(cancellation))
                {
                    break;
                }

                Reply reply = await pending.Task;
                if (!reply.Retry && !(isIdempotent && reply.Failure?.Code == (int)StatusCode.Unavailable))
                {
                    return reply.Failure is { } failure ? throw Errors.Of((StatusCode)failure.Code, failure.Message) : Acknowledge(reply);
                }
            }

            await retry.NextAsync();
            if (_draining.IsCancellationRequested)
            {
                throw Errors.Stopped;
            }
        }

        throw Errors.Timeout;
    }

    /// <summary>Answers the <see cref="PeerRequest"/> of another node.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message)
    {
        PeerRequest request = PeerRequest.Parser.ParseFrom(message.Span);
        var response = new PeerResponse();
        if (request.Proposals.Count > 0)
        {
            response.Replies.AddRange(await Task.WhenAll(request.Proposals.Select(proposal => _sequencer.Queue.Add(proposal).Task)));
        }
        else
        {
            Task advanced = Space.Advanced.Next;
            if (Group.Leader == Group.Node && Space.Position?.Hash == request.Hash)
            {
                await advanced.WaitAtMostAsync(Follower.PollTime, Group.Time, _draining.Token);
            }
        }

        (response.Hash, response.Leads) = (Space.Position?.Hash ?? 0, Group.Leader == Group.Node && !_draining.IsCancellationRequested);
        return response.ToByteArray();
    }

    public async ValueTask DisposeAsync()
    {
        await _draining.CancelAsync();
        await _loops.WaitAtMostAsync(DrainTimeout, Group.Time, CancellationToken.None);
        await _stopping.CancelAsync();
        await _loops;
        Space.Dispose();
    }

    private Reply Acknowledge(Reply reply)
    {
        for (long seen = Volatile.Read(ref _acknowledged); seen < reply.Revision; )
        {
            seen = Interlocked.CompareExchange(ref _acknowledged, reply.Revision, seen);
        }

        return reply;
    }

    private Task Start(Func<CancellationToken, Task> loop) =>
        Task.Run(
            async () =>
            {
                do
                {
                    try
                    {
                        await loop(_draining.Token);
                    }
                    catch (Exception e)
                    {
                        _ = Log.Report(e);
                        await Task.Delay(RetryDelay, Group.Time, CancellationToken.None);
                    }
                } while (!_draining.IsCancellationRequested);
            },
            CancellationToken.None
        );
}

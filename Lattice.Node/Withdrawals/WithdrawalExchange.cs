using System.Collections.Concurrent;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Threading;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Withdrawals;

/// <summary>
/// Passes withdrawals between nodes where the log does not: before a start, before a forced election, and when a node's history has ended.
/// It needs no majority, and crosses histories. Also saves the node's list.
/// </summary>
internal sealed partial class WithdrawalExchange(
    NodeInfo node,
    ReplicaHost host,
    NodeWithdrawals own,
    MemberDirectory members,
    IPeerConnector connector,
    TimeProvider time,
    BackgroundTimeProvider background,
    ILogger<WithdrawalExchange> logger
) : PeriodicService(Interval, background, logger), IRebuildParticipant
{
    private const int ArchiveAttempts = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ArchiveTimeout = TimeSpan.FromSeconds(5);

    // Within the second that a peer waits for its answer.
    private static readonly TimeSpan SaveTimeout = TimeSpan.FromMilliseconds(700);

    // For each peer that has answered, the lessons of this node that it has received.
    private readonly ConcurrentDictionary<int, int> _told = new();
    private long? _askedAt;
    private int _askedWithLessons;
    private long? _sourceReadAt;

    private IEnumerable<int> UntoldPeers => members.Others().Where(peer => !_told.TryGetValue(peer, out int told) || told != own.Lessons);

    /// <summary>
    /// Called when the node listens, and before its replicas start. Of two nodes, the later one thus reaches the other, and both know all
    /// withdrawals before they form a majority. A silent peer delays it by a second.
    /// </summary>
    public Task BeforeStartAsync() => AskAsync(members.Others());

    /// <summary>
    /// Precedes the reply to a withdrawal. A node that is killed a moment later may not find the change in its state at its next start, so
    /// each node that answers has it in its file by then.
    /// </summary>
    public Task SaveEverywhereAsync() => Task.WhenAll(SaveAsync(), AskAsync(members.Others()));

    /// <summary>Returns whether the archive has all withdrawals of this node now, or there is no archive.</summary>
    public async Task<bool> TryArchiveAsync()
    {
        bool isArchived = node.Archive is null;
        await UseAsync(node.Archive, async root =>
        {
            // The archiver may take the same number for its object.
            var publisher = new WithdrawalPublisher(own, root, host.Catalog.ClusterId, node.Archive!, time);
            for (int attempt = 0; attempt < ArchiveAttempts && !isArchived; attempt++)
            {
                await publisher.TryPublishAsync();
                isArchived = publisher.Failure is null;
            }
        });
        return isArchived;
    }

    /// <summary>Gives all nodes that answer the withdrawals that any of them or an archive has.</summary>
    public async Task BeforeForcedElectionAsync()
    {
        await Task.WhenAll(ReadAsync(node.Archive), ReadAsync(node.Standby?.Source), AskAsync(members.Others()));
        await AskAsync(UntoldPeers.Where(_told.ContainsKey));
    }

    /// <summary>A node that cannot join the later history stops for good, and may have the only copy of a withdrawal.</summary>
    public async Task BeforeCloseAsync(CancellationToken stopping)
    {
        if (!host.History.HasEnded)
        {
            return;
        }

        own.Save();
        _told.Clear();
        Task published = UseAsync(node.Archive, root =>
            new WithdrawalPublisher(own, root, host.Catalog.ClusterId, node.Archive!, time).TryPublishAsync()
        );
        await AskAsync(members.Others());
        await AskAsync(members.Others().Where(peer => !_told.ContainsKey(peer)));
        await published;
    }

    /// <summary>Answers <see cref="PeerRequest.Withdrawals"/>.</summary>
    /// <exception cref="InvalidDataException">The request has no list.</exception>
    public async Task<Outcome> AnswerAsync(ReadOnlyMemory<byte> request)
    {
        WithdrawalList united = own.Learn(WithdrawalList.Decode(request.Span));
        await SaveAsync();
        return new Outcome(OutcomeKind.Done, united.Encode(), 0);
    }

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (own.HasKeptHistory && await HasMajorityAsync() && own.HasKeptHistory)
        {
            // The restored node only joins this cluster, which has all its erasures.
            own.EndDoubt();
        }

        own.Save();
        if (_askedWithLessons != own.Lessons || HasPassed(_askedAt, RetryInterval))
        {
            (_askedAt, _askedWithLessons) = (time.GetTimestamp(), own.Lessons);
            await AskAsync(UntoldPeers).WaitAsync(stopping);
        }

        // The former primary of a promoted cluster adds its withdrawals to its own archive when it returns.
        bool isLeader = host.LeaderOf(SystemCatalog.Group) == node.Node;
        if (isLeader && node.Standby?.Source is { } source && HasPassed(_sourceReadAt, source.CleanupInterval))
        {
            _sourceReadAt = time.GetTimestamp();
            await ReadAsync(source).WaitAsync(stopping);
        }
    }

    private async Task<bool> HasMajorityAsync()
    {
        if (host.LeaderOf(SystemCatalog.Group) == 0 || host.History.IsChanging)
        {
            return false;
        }

        Task<Outcome> read = host.QueryAsync(SystemCatalog.Group, QueryBatch.EncodeGets([]), linearizable: true);
        return await read.WaitAtMostAsync(Interval, time) && (await read).Kind == OutcomeKind.Done;
    }

    private async Task SaveAsync() => await Task.Run(own.Save).WaitAtMostAsync(SaveTimeout, time, CancellationToken.None);

    private bool HasPassed(long? since, TimeSpan span) => since is not { } timestamp || time.GetElapsedTime(timestamp) >= span;

    private Task AskAsync(IEnumerable<int> peers)
    {
        // In this order: a later lesson is sent again.
        int lessons = own.Lessons;
        var request = new Lazy<byte[]>(() => own.Renew().Encode());
        return Task.WhenAll(peers.Select(peer => AskAsync(peer, request.Value, lessons)).ToArray());
    }

    private async Task AskAsync(int peer, byte[] request, int lessons)
    {
        // Without a node and a history in the greeting, the nodes of every history answer.
        var greeting = new PeerGreeting(node.ClusterName, PeerGreeting.NoNode, peer, node.Settings.Self.Address, Asks: true);
        Outcome answer = await greeting.AskAsync(
            connector,
            members.AddressesOf(peer).Distinct(StringComparer.Ordinal).Select(address => NetworkAddress.Parse(address).ToEndPoint()),
            PeerRequest.Withdrawals,
            request,
            time,
            CancellationToken.None
        );
        if (answer.Kind == OutcomeKind.Done)
        {
            own.Learn(WithdrawalList.Decode(answer.Result.Span));
        }

        // Nodes up to version 0.6.0 do not know the request. They get withdrawals through the log, and their cluster has erased nothing.
        if (answer.Kind == OutcomeKind.Malformed)
        {
            own.EndDoubt();
        }

        if (answer.Kind is OutcomeKind.Done or OutcomeKind.Malformed)
        {
            _told[peer] = lessons;
        }
    }

    private Task ReadAsync(ArchivePolicy? archive) =>
        UseAsync(archive, async root => own.Learn(await ArchivedWithdrawals.ReadAsync(root, host.Catalog.ClusterId)));

    /// <summary>Waits for an archive only briefly, and never throws.</summary>
    private async Task UseAsync(ArchivePolicy? archive, Func<ArchiveRoot, Task> use)
    {
        if (archive is not null)
        {
            // The calls of a directory block while its volume hangs.
            await Task.Run(TryUseAsync).WaitAtMostAsync(ArchiveTimeout, time, CancellationToken.None);
        }

        async Task TryUseAsync()
        {
            try
            {
                using var deadline = new CancellationTokenSource(ArchiveTimeout, time);
                using IArchiveTarget target = archive.OpenTarget();
                await use(new ArchiveRoot(new ObjectStore(target, time, deadline.Token), archive.LoadKeys));
            }
            catch (Exception e)
            {
                // Whatever the target's SDK throws, the node goes on. The archiver reads the list too, and reports a failing target.
                LogUnread(archive.Address, e);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The withdrawals in {Archive} could not be read")]
    private partial void LogUnread(string archive, Exception cause);
}

using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Routing;

/// <summary>
/// The records of the system group on a node. Works before Orleans' membership is available and after the local replicas have
/// stopped. All other code uses <see cref="SystemRecordStore"/>. Requests go to the local replica or the leader. If no leader is
/// known, as on a node that has not joined yet, the members are tried in turn.
/// </summary>
internal sealed class SystemGroup(
    NodeInfo self,
    ReplicaHost host,
    PeerRoutes peers,
    MemberDirectory members,
    LeaderChangeNotifier leaderChanges,
    TimeProvider time
) : ISystemRecords
{
    // Delay before a retry if no leader is known.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc/>
    public async Task<SystemValue?> ReadAsync(ReadOnlyMemory<byte> key, CancellationToken deadline)
    {
        Outcome outcome = await AskAsync(PeerRequest.Read, SystemRecordBatch.Read(key), deadline).ConfigureAwait(false);
        return outcome.Kind == OutcomeKind.Done ? SystemRecordBatch.DecodeRead(outcome.Result) : null;
    }

    /// <inheritdoc/>
    public async Task<SystemValue?> ReadHereAsync(ReadOnlyMemory<byte> key)
    {
        Outcome outcome = await host.QueryAsync(SystemCatalog.Group, SystemRecordBatch.Read(key), linearizable: false)
            .ConfigureAwait(false);
        return outcome.Kind == OutcomeKind.Done ? SystemRecordBatch.DecodeRead(outcome.Result) : null;
    }

    /// <inheritdoc/>
    public async Task<CommandResult?> WriteAsync(ReadOnlyMemory<byte> key, byte[]? value, SystemValue known, CancellationToken deadline)
    {
        byte[] batch = SystemRecordBatch.Write(key, value, SystemRecordBatch.IsUnchanged(key, known.Revision));
        Outcome outcome = await AskAsync(PeerRequest.Write, batch, deadline).ConfigureAwait(false);
        return outcome.Kind == OutcomeKind.Done ? DecodeWrite(outcome.Result) : null;
    }

    /// <summary>Decodes the result of a write.</summary>
    internal static CommandResult DecodeWrite(ReadOnlyMemory<byte> result) =>
        WriteBatch.DecodeResults(result)[0] switch
        {
            { Status: CommandStatus.Refused, Message: var why } => throw new InvalidOperationException(
                $"The system group rejected a record: {why}"
            ),
            var written => written,
        };

    /// <summary>Answers a read or write of a peer.</summary>
    internal Task<Outcome> AnswerAsync(PeerRequest request, ReadOnlyMemory<byte> batch) =>
        request switch
        {
            PeerRequest.Read => host.QueryAsync(SystemCatalog.Group, batch, linearizable: true),
            PeerRequest.Write => AskMemberAsync(host.LeaderOf(SystemCatalog.Group), request, batch, CancellationToken.None),
            _ => host.WriteAsync(SystemCatalog.Group, batch),
        };

    /// <summary>Returns whether a request had no effect and can succeed on another node or in a later attempt.</summary>
    private static bool IsRetryable(Outcome outcome) =>
        outcome.Kind
            is OutcomeKind.NotLeader
                or OutcomeKind.Overloaded
                or OutcomeKind.NoSuchGroup
                or OutcomeKind.ShuttingDown
                or OutcomeKind.DiskFull;

    private async Task<Outcome> AskAsync(PeerRequest request, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        Outcome outcome = Outcome.Failed(OutcomeKind.NotLeader);
        while (!deadline.IsCancellationRequested)
        {
            int leader = host.LeaderOf(SystemCatalog.Group);
            outcome = await AskMemberAsync(leader, request, batch, deadline).ConfigureAwait(false);
            if (!IsRetryable(outcome))
            {
                break;
            }

            if (leader == 0 || outcome.Kind == OutcomeKind.ShuttingDown)
            {
                outcome = await AskOthersAsync(request, batch, deadline).ConfigureAwait(false);
                if (!IsRetryable(outcome))
                {
                    break;
                }
            }

            await Task.WhenAny(leaderChanges.ChangeFrom(SystemCatalog.Group, leader), Task.Delay(Pause, time, deadline))
                .ConfigureAwait(false);
        }

        return outcome;
    }

    private async Task<Outcome> AskMemberAsync(int leader, PeerRequest request, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        if (leader == 0)
        {
            return Outcome.Failed(OutcomeKind.NotLeader);
        }

        if (request == PeerRequest.Write && leader != self.Node)
        {
            return await peers.AskAsync(leader, PeerRequest.WriteHere, batch, deadline).ConfigureAwait(false);
        }

        Task<Outcome> own =
            request == PeerRequest.Read
                ? host.QueryAsync(SystemCatalog.Group, batch, linearizable: true)
                : host.WriteAsync(SystemCatalog.Group, batch);
        try
        {
            return await own.WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return Outcome.Failed(OutcomeKind.Unknown);
        }
    }

    private async Task<Outcome> AskOthersAsync(PeerRequest request, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        Outcome outcome = Outcome.Failed(OutcomeKind.NotLeader);
        foreach (int other in members.Expected().Where(node => node != self.Node))
        {
            outcome = await peers.AskAsync(other, request, batch, deadline).ConfigureAwait(false);
            if (!IsRetryable(outcome))
            {
                break;
            }
        }

        return outcome;
    }
}

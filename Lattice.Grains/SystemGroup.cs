using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Frames;
using Lattice.Grains.Operations;
using Lattice.Grains.Requests;

namespace Lattice.Grains;

/// <summary>
/// The records of the system group on a node. Works before Orleans' membership is available and after the local replicas have
/// stopped. All other code uses <see cref="SystemRecordStore"/>. Requests go to the local replica or the leader. If no leader is
/// known, as on a node that has not joined yet, the members are tried in turn.
/// </summary>
public sealed class SystemGroup(
    NodeInfo self,
    ReplicaHost host,
    PeerRoutes peers,
    MemberDirectory members,
    LeaderChangeNotifier leaderChanges,
    Lazy<NodeStatusSource> status,
    TimeProvider time
) : ISystemRecords
{
    // Delay before a retry if no leader is known.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public async Task<SystemValue?> ReadAsync(ReadOnlyMemory<byte> key, CancellationToken deadline)
    {
        Outcome outcome = await AskAsync(SystemRequest.Read, SystemRecordBatch.Read(key), deadline).ConfigureAwait(false);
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
        Outcome outcome = await AskAsync(SystemRequest.Write, batch, deadline).ConfigureAwait(false);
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

    /// <summary>Handles a request that a peer sent with <see cref="PeerRoutes.AskAsync"/>.</summary>
    internal async Task<byte[]> AnswerAsync(ReadOnlyMemory<byte> question)
    {
        Outcome outcome = await AnswerAsync((SystemRequest)question.Span[0], question[1..]).ConfigureAwait(false);
        return [(byte)outcome.Kind, .. outcome.Result.Span];
    }

    /// <summary>Sends a request to one node, which may be this one.</summary>
    internal Task<Outcome> AskNodeAsync(int node, SystemRequest question, ReadOnlyMemory<byte> body) =>
        node == self.Node ? AnswerAsync(question, body) : AskPeerAsync(node, question, body, CancellationToken.None);

    private async Task<Outcome> AnswerAsync(SystemRequest question, ReadOnlyMemory<byte> batch)
    {
        using var patience = new CancellationTokenSource(MemberTimeout, time);
        int leader = host.LeaderOf(SystemCatalog.Group);
        return question switch
        {
            SystemRequest.Read => await host.QueryAsync(SystemCatalog.Group, batch, linearizable: true).ConfigureAwait(false),
            SystemRequest.Write when leader != self.Node => leader == 0
                ? Outcome.Failed(OutcomeKind.NotLeader)
                : await AskPeerAsync(leader, SystemRequest.WriteHere, batch, patience.Token).ConfigureAwait(false),
            SystemRequest.Write or SystemRequest.WriteHere => await host.WriteAsync(SystemCatalog.Group, batch).ConfigureAwait(false),
            SystemRequest.Describe => MajorityRecovery.Describe(host),
            SystemRequest.ForceElection when batch.Length == sizeof(uint) => MajorityRecovery.ForceElection(host, batch.Span),
            SystemRequest.Status => StatusCollector.Answer(status.Value),
            _ => Outcome.Failed(OutcomeKind.Malformed),
        };
    }

    /// <summary>Returns whether a request had no effect and can succeed on another node or in a later attempt.</summary>
    private static bool IsRetryable(Outcome outcome) =>
        outcome.Kind
            is OutcomeKind.NotLeader
                or OutcomeKind.Overloaded
                or OutcomeKind.NoSuchGroup
                or OutcomeKind.ShuttingDown
                or OutcomeKind.DiskFull;

    private async Task<Outcome> AskAsync(SystemRequest question, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        Outcome outcome = Outcome.Failed(OutcomeKind.NotLeader);
        while (!deadline.IsCancellationRequested)
        {
            int leader = host.LeaderOf(SystemCatalog.Group);
            outcome = await AskMemberAsync(leader, question, batch, deadline).ConfigureAwait(false);
            if (!IsRetryable(outcome))
            {
                break;
            }

            if (leader == 0 || outcome.Kind == OutcomeKind.ShuttingDown)
            {
                outcome = await AskOthersAsync(question, batch, deadline).ConfigureAwait(false);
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

    private async Task<Outcome> AskMemberAsync(int leader, SystemRequest question, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        if (leader == 0)
        {
            return Outcome.Failed(OutcomeKind.NotLeader);
        }

        if (question == SystemRequest.Write && leader != self.Node)
        {
            return await AskPeerAsync(leader, SystemRequest.WriteHere, batch, deadline).ConfigureAwait(false);
        }

        Task<Outcome> own =
            question == SystemRequest.Read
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

    private async Task<Outcome> AskOthersAsync(SystemRequest question, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        Outcome outcome = Outcome.Failed(OutcomeKind.NotLeader);
        foreach (int other in members.Expected().Where(node => node != self.Node))
        {
            outcome = await AskPeerAsync(other, question, batch, deadline).ConfigureAwait(false);
            if (!IsRetryable(outcome))
            {
                break;
            }
        }

        return outcome;
    }

    private async Task<Outcome> AskPeerAsync(int node, SystemRequest question, ReadOnlyMemory<byte> batch, CancellationToken deadline)
    {
        using var withThis = CancellationTokenSource.CreateLinkedTokenSource(deadline);
        withThis.CancelAfter(MemberTimeout);
        try
        {
            byte[] answer = await peers.AskAsync(node, (byte[])[(byte)question, .. batch.Span], withThis.Token).ConfigureAwait(false);
            return new Outcome((OutcomeKind)answer[0], answer.AsMemory(1), 0);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or System.Net.Sockets.SocketException)
        {
            // A query can be repeated. Whether a write arrived is unknown, but its condition detects that when it is repeated.
            return Outcome.Failed(OutcomeKind.NotLeader);
        }
    }
}

/// <summary>First byte of a request to another node.</summary>
internal enum SystemRequest : byte
{
    /// <summary>A linearizable query batch.</summary>
    Read,

    /// <summary>A write batch that the receiver forwards to the leader.</summary>
    Write,

    /// <summary>A write batch for the presumed leader, which does not forward it.</summary>
    WriteHere,

    /// <summary>Asks for the receiver's replicas, as JSON of <see cref="GroupMembership"/>.</summary>
    Describe,

    /// <summary>Forces an election in the group whose id follows.</summary>
    ForceElection,

    /// <summary>Asks for the receiver's <see cref="NodeStatus"/>, as JSON.</summary>
    Status,
}

using Lattice.Protocol.Threading;

namespace Lattice.Etcd.Sequencing;

/// <summary>Sends batches of proposals to the leader's sequencer.</summary>
internal sealed class Forwarder(IEtcdGroup group, TimeSpan timeout)
{
    private const int BatchBytes = 1 << 20;

    // One batch can wait in the sequencer's queue while another is committed.
    private const int MaxInFlight = 2;

    // A former leader that still runs finds out whether its last entry was committed, and answers.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    public ProposalQueue Queue { get; } = new();

    public async Task RunAsync(CancellationToken draining)
    {
        await using CancellationTokenRegistration closing = draining.Register(Queue.Close);
        await Task.WhenAll(Enumerable.Range(0, MaxInFlight).Select(_ => SendAllAsync(draining)));
    }

    private async Task SendAllAsync(CancellationToken draining)
    {
        for (Task added = Queue.Added.Next; !draining.IsCancellationRequested; added = Queue.Added.Next)
        {
            await ProposalQueue.LetReceivedCallsJoin();
            List<PendingProposal> batch = Queue.Take(BatchBytes);
            if (batch.Count == 0)
            {
                await added;
                continue;
            }

            int leader = group.Leader;
            Task change = group.LeaderChange(leader);
            await Task.WhenAny(SendAsync(leader, batch, change, draining), change);
        }
    }

    private async Task SendAsync(int leader, List<PendingProposal> batch, Task change, CancellationToken draining)
    {
        var request = new PeerRequest { Proposals = { batch.Select(pending => pending.Proposal) } };
        Task<ReadOnlyMemory<byte>>? call = group.Send(leader, request.ToByteArray());
        PeerResponse? response = null;
        if (call is not null)
        {
            await Task.WhenAny(call, change).WaitAtMostAsync(timeout, group.Time, draining);
            await call.WaitAtMostAsync(Grace, group.Time, draining);
            response = call.IsCompletedSuccessfully ? PeerResponse.Parser.ParseFrom((await call).Span) : null;
        }

        if (response is not { Leads: true })
        {
            group.ReportNotLeader(leader);
        }

        for (int i = 0; i < batch.Count; i++)
        {
            // A node that is starting or stopping answers without replies.
            bool isUnknown = call is not null && response is null;
            batch[i]
                .TrySetResult(isUnknown ? Errors.LeaderFailed.ToReply() : response?.Replies.ElementAtOrDefault(i) ?? PendingProposal.Retry);
        }
    }
}

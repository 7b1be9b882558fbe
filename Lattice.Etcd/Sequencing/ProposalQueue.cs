namespace Lattice.Etcd.Sequencing;

/// <summary>A proposal that waits for its reply.</summary>
internal sealed class PendingProposal(Proposal proposal) : TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    // Covers the difference between a proposal and its mutations, except for large transactions.
    private const int Overhead = 32;

    public static Reply Retry { get; } = new() { Retry = true };

    public Proposal Proposal => proposal;

    public int Bytes { get; } = proposal.CalculateSize() + Overhead;
}

/// <summary>A bounded queue of proposals. It drops those that their callers have abandoned.</summary>
internal sealed class ProposalQueue
{
    private const int MaxCount = 16_384;
    private const int MaxBytes = 128 << 20;
    private const int MaxBatchCount = 1024;

    private readonly Lock _lock = new();
    private readonly Queue<PendingProposal> _waiting = [];
    private int _bytes;
    private bool _isClosed;

    public Signal Added { get; } = new();

    public PendingProposal Add(Proposal proposal)
    {
        var pending = new PendingProposal(proposal);
        lock (_lock)
        {
            if (_isClosed || _waiting.Count == MaxCount || _bytes > MaxBytes)
            {
                pending.SetResult(_isClosed ? PendingProposal.Retry : Errors.TooManyRequests.ToReply());
                return pending;
            }

            _waiting.Enqueue(pending);
            _bytes += pending.Bytes;
        }

        Added.Pulse();
        return pending;
    }

    /// <summary>Takes the oldest proposals. The first one may exceed the size.</summary>
    public List<PendingProposal> Take(int bytes)
    {
        var batch = new List<PendingProposal>();
        lock (_lock)
        {
            while (batch.Count < MaxBatchCount && _waiting.TryPeek(out PendingProposal? next) && (batch.Count == 0 || next.Bytes <= bytes))
            {
                _bytes -= _waiting.Dequeue().Bytes;
                if (!next.Task.IsCompleted)
                {
                    bytes -= next.Bytes;
                    batch.Add(next);
                }
            }
        }

        return batch;
    }

    /// <summary>Rejects the waiting proposals and all later ones.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            while (_waiting.TryDequeue(out PendingProposal? pending))
            {
                pending.TrySetResult(PendingProposal.Retry);
            }
        }

        Added.Pulse();
    }
}

using Lattice.Core.Consensus;

namespace Lattice.Core.Verification;

/// <summary>Sends digests and requests for digests to the other members of a group.</summary>
internal sealed class DigestSender(int node, Action<Message> send)
{
    // Requests for entries that are not applied yet.
    private const int MaxPendingRequests = 64;

    /// <summary>The digests of this replica.</summary>
    public DigestRing Digests { get; } = new();

    private readonly List<(int Node, ulong Index)> _pendingRequests = [];

    /// <summary>Sends the digest after an entry.</summary>
    /// <param name="canWait">Whether the message may be piggybacked on later ones.</param>
    public void Send(int to, ulong index, bool answerWanted, bool canWait = false) =>
        send(
            DigestMessage.Compose(Digests, to, index) with
            {
                Context = answerWanted ? DigestMessage.ReplyRequested : 0,
                IsDeferrable = canWait,
            }
        );

    public void SendToAll(Configuration members, ulong index, bool answerWanted, bool canWait = false)
    {
        foreach (int member in DigestArbitration.All(members))
        {
            if (member != node)
            {
                Send(member, index, answerWanted, canWait);
            }
        }
    }

    /// <summary>Requests the digests after an entry at which replicas differ.</summary>
    public void Dispute(Configuration members, ulong index)
    {
        foreach (int member in DigestArbitration.All(members).Where(member => member != node))
        {
            send(DigestMessage.Compose(Digests, member, index) with { Context = DigestMessage.ReplyRequested, Reject = true });
        }
    }

    /// <summary>Replies that the entry is not applied yet. The digest follows with <see cref="AnswerPending"/>.</summary>
    public void AnswerLater(int to, ulong index)
    {
        if (_pendingRequests.Count < MaxPendingRequests && !_pendingRequests.Contains((to, index)))
        {
            _pendingRequests.Add((to, index));
        }

        send(
            new Message
            {
                Kind = MessageKind.Digest,
                To = to,
                Index = index,
                Context = DigestMessage.NotAppliedYet,
            }
        );
    }

    /// <summary>Answers the pending requests for entries that have been executed since.</summary>
    public void AnswerPending()
    {
        for (int i = _pendingRequests.Count - 1; i >= 0; i--)
        {
            if (_pendingRequests[i].Index <= Digests.Last.Index)
            {
                Send(_pendingRequests[i].Node, _pendingRequests[i].Index, answerWanted: false);
                _pendingRequests.RemoveAt(i);
            }
        }
    }
}

using Lattice.Core.Divergences;
using Lattice.Core.Investigation;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Status;

namespace Lattice.Node.Divergences;

/// <summary>Carries the questions of an investigation to the other nodes.</summary>
internal sealed class EvidencePeers(
    NodeInfo self,
    MemberDirectory members,
    PeerDirectory peers,
    NodeDescription description,
    TimeProvider time
) : IEvidencePeers
{
    public int Self => self.Node;

    public int[] Others => [.. members.Members().Where(id => id != self.Node)];

    public ReportedNode DescribeSelf() => description.Get();

    public async Task<bool> PingAsync(int node, TimeSpan timeout) =>
        await peers.AskAsync(node, static peer => peer.GetGateway(), timeout).ConfigureAwait(false) is not null;

    public async Task<ReadOnlyMemory<byte>> AskAsync(int node, EvidenceQuestion question, byte[] request, TimeSpan timeout)
    {
        if (peers.Find(node) is not { } peer)
        {
            return default;
        }

        try
        {
            ValueTask<ReadOnlyMemory<byte>> answer = question switch
            {
                EvidenceQuestion.Writes => peer.FindWrites(request),
                EvidenceQuestion.Records => peer.Compare(request),
                _ => peer.CollectEvidence(request),
            };
            return await answer.AsTask().WaitAsync(timeout, time).ConfigureAwait(false);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            throw new IOException(e.Message, e);
        }
    }
}

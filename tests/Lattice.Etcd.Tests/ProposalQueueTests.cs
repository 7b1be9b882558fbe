using Google.Protobuf;
using Lattice.Etcd.Protos;
using Lattice.Etcd.Sequencing;

namespace Lattice.Etcd.Tests;

public sealed class ProposalQueueTests
{
    private readonly ProposalQueue _queue = new();

    [Theory]
    [InlineData(0, 16_384)]
    [InlineData(1 << 20, 128)]
    public void A_flood_is_rejected_at_its_limit_and_another_sender_has_the_next_turn(int valueBytes, int limit)
    {
        Proposal put = Put(valueBytes);
        List<PendingProposal> flood = Fill("flood", put);

        PendingProposal other = _queue.Add(put, "other");

        Assert.Equal(limit, flood.Count);
        Assert.Equal([flood[0], other, .. flood[1..]], TakeAll());
        Assert.Equal(limit, Fill("flood", put).Count);
    }

    [Fact]
    public void Several_floods_leave_room_and_closing_answers_all()
    {
        PendingProposal[] floods = [.. Enumerable.Range(0, 8).SelectMany(sender => Fill($"{sender}", Put(0)))];
        PendingProposal other = _queue.Add(Put(0), "other");
        Assert.False(other.Task.IsCompleted);

        _queue.Close();

        Assert.InRange(floods.Length, 16_384, 32_767);
        Assert.All(floods.Append(other), pending => Assert.True(pending.Task.IsCompleted));
        Assert.Empty(TakeAll());
    }

    private static Proposal Put(int valueBytes) =>
        new() { Operation = new RequestOp { RequestPut = new PutRequest { Value = ByteString.CopyFrom(new byte[valueBytes]) } } };

    private List<PendingProposal> Fill(string sender, Proposal proposal) =>
        [.. Enumerable.Range(0, 100_000).Select(_ => _queue.Add(proposal, sender)).TakeWhile(pending => !pending.Task.IsCompleted)];

    private List<PendingProposal> TakeAll() =>
        [.. Enumerable.Range(0, 100_000).Select(_ => _queue.Take(1 << 20)).TakeWhile(batch => batch.Count > 0).SelectMany(batch => batch)];
}

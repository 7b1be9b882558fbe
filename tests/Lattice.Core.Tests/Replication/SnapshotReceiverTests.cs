using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.State;
using Lattice.Core.Tests.State;

namespace Lattice.Core.Tests.Replication;

/// <summary>
/// Without free space for a snapshot, the old state stays in use and nothing is acknowledged. Each repeated chunk triggers a
/// retry.
/// </summary>
public sealed class SnapshotReceiverTests : IDisposable
{
    private const ulong Stream = 5;

    private readonly StateFixture _from = SnapshotTests.Filled();
    private readonly StateFixture _to = new();
    private readonly FullEngine _engine;
    private readonly StateMachine _state;
    private readonly SnapshotReceiver _receiver;
    private readonly GroupSnapshot _snapshot;
    private readonly List<Message> _chunks;
    private bool _wants = true;

    public SnapshotReceiverTests()
    {
        _to.Put("old", "1");
        _engine = new FullEngine(_to.Engine);
        _receiver = new SnapshotReceiver(_engine);
        _state = new StateMachine(_engine, _to.Group, _to.Limits, _to.Cache);
        _snapshot = _from.Machine.OpenSnapshot();
        _chunks = [.. Chunks(Stream)];
    }

    public void Dispose()
    {
        _snapshot.Dispose();
        _receiver.Dispose();
        _engine.Dispose();
        _to.Dispose();
        _from.Dispose();
    }

    [Fact]
    public void A_snapshot_is_not_installed_until_there_is_space_to_make_it_durable()
    {
        _engine.RefusesFlushes = true;
        TakeAllButLast();
        AssertWaits(Take(_chunks[^1]));
        AssertWaits(Take(_chunks[^1]));
        AssertWaits(Take(_chunks[0]));

        _engine.RefusesFlushes = false;
        AssertInstalled(Take(_chunks[^1]));
        Assert.Equal((ulong)_chunks.Count, Take(_chunks[^1]).Reply!.Index);
    }

    [Fact]
    public void A_snapshot_also_waits_for_space_to_install_its_state()
    {
        TakeAllButLast();
        _engine.RefusesFlushes = true;
        AssertWaits(Take(_chunks[^1]));
        _engine.RefusesFlushes = false;
        _engine.IsFull = true;
        AssertWaits(Take(_chunks[^1]));
        _engine.IsFull = false;
        AssertInstalled(Take(_chunks[^1]));
    }

    [Fact]
    public void A_waiting_snapshot_is_retried_before_another_stream_which_gets_no_reply()
    {
        _engine.RefusesFlushes = true;
        TakeAllButLast();
        AssertWaits(Take(_chunks[^1]));
        Message other = Chunks(Stream + 1).First();
        AssertWaits(Take(other));

        _engine.RefusesFlushes = false;
        TakenChunk taken = Take(other);
        Assert.Null(taken.Reply);
        Assert.Equal(_from.Machine.Applied, taken.Installed!.Position);
        Assert.Equal(_from.Machine.Digest, _state.Digest);
    }

    [Fact]
    public void A_waiting_snapshot_is_dropped_when_the_log_has_passed_it()
    {
        _engine.RefusesFlushes = true;
        TakeAllButLast();
        AssertWaits(Take(_chunks[^1]));
        _wants = false;
        _engine.RefusesFlushes = false;
        TakenChunk taken = Take(_chunks[^1]);
        Assert.Null(taken.Installed);
        Assert.Equal(SnapshotReceiver.AlreadyCommitted, taken.Reply!.Index);
        Assert.Equal("1", StateFixture.S(_state.Get("old")));
    }

    [Fact]
    public void A_stream_without_space_for_its_rows_is_dropped_and_its_sender_gets_a_rejection_later()
    {
        TakeAllButLast();
        _engine.IsFull = true;
        AssertWaits(Take(_chunks[^1]));
        Assert.True(Take(_chunks[^1]).Reply!.Reject);

        _engine.IsFull = false;
        _chunks.Clear();
        _chunks.AddRange(Chunks(Stream + 1));
        TakeAllButLast();
        AssertInstalled(Take(_chunks[^1]));
    }

    private TakenChunk Take(Message chunk)
    {
        TakenChunk taken = _receiver.Take(chunk, _state, _ => _wants);
        return taken.Store is { } store ? _receiver.Stored(chunk, store(), _ => _wants) : taken;
    }

    private void TakeAllButLast()
    {
        foreach (Message chunk in _chunks.SkipLast(1))
        {
            Assert.Equal(chunk.Index + 1, Take(chunk).Reply!.Index);
        }
    }

    private void AssertWaits(TakenChunk taken)
    {
        Assert.Equal(TakenChunk.NoRoom, taken);
        Assert.Equal("1", StateFixture.S(_state.Get("old")));
    }

    private void AssertInstalled(TakenChunk taken)
    {
        Assert.Equal(_from.Machine.Applied, taken.Installed!.Position);
        Assert.Equal((ulong)_chunks.Count, taken.Reply!.Index);
        Assert.Equal(_from.Machine.Digest, _state.Digest);
        Assert.Null(_state.Get("old"));
    }

    private IEnumerable<Message> Chunks(ulong stream) =>
        _snapshot
            .Blocks()
            .Select(
                (block, i) =>
                    new Message
                    {
                        Kind = MessageKind.SnapshotChunk,
                        From = 1,
                        To = 2,
                        Context = stream,
                        Index = (ulong)i,
                        Snapshot = i == 0 ? _snapshot.Metadata : null,
                        Data = block.ToArray(),
                    }
            );
}

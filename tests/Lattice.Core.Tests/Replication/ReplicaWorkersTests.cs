using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;

namespace Lattice.Core.Tests.Replication;

public sealed class ReplicaWorkersTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public void Messages_of_a_tick_are_sent_once_after_the_last_thread_has_run()
    {
        var transport = new CountingTransport();
        using var workers = new ReplicaWorkers(threads: 3, TimeProvider.System, transport, e => throw e);
        workers.Start();

        for (int tick = 1; tick <= 20; tick++)
        {
            workers.FlushAfterTick();
            Assert.True(SpinWait.SpinUntil(() => transport.Flushed == tick, Timeout), $"{transport.Flushed} flushes after {tick} ticks.");
        }
    }

    [Fact]
    public void A_slow_thread_delays_the_messages_of_others_only_until_the_next_tick()
    {
        var transport = new CountingTransport();
        using var workers = new ReplicaWorkers(threads: 2, TimeProvider.System, transport, e => throw e);

        workers.FlushAfterTick();
        Assert.Equal(0, transport.Flushed);
        workers.FlushAfterTick();
        Assert.Equal(1, transport.Flushed);

        workers.Start();
        Assert.True(SpinWait.SpinUntil(() => transport.Flushed == 2, Timeout), $"{transport.Flushed} flushes.");
    }

    private sealed class CountingTransport : IReplicaTransport
    {
        private int _flushed;

        public int Flushed => Volatile.Read(ref _flushed);

        public void Send(uint group, Message message) => throw new NotSupportedException();

        public void Flush()
        {
            // No messages to send.
        }

        public void FlushAll() => Interlocked.Increment(ref _flushed);
    }
}

using System.Net;
using System.Net.Sockets;
using Lattice.Core.Threading;

namespace Lattice.Core.Tests.Replication;

public sealed class SocketPollerTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SocketPoller _poller = new();
    private readonly Socket _far = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Socket _near;
    private readonly NetworkStream _stream;

    public SocketPollerTests()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _far.Connect(listener.LocalEndpoint);
        _near = listener.AcceptSocket();
        _stream = _poller.Open(_near);
        ((PolledSocket)_stream).IsUrgent = true;
    }

    public void Dispose()
    {
        _stream.Dispose();
        _near.Dispose();
        _far.Dispose();
        _poller.Dispose();
    }

    [Fact]
    public async Task The_sleeping_thread_of_the_replicas_reads_a_message_itself()
    {
        var parker = new ThreadParker(_poller);
        using var stop = new CancellationTokenSource();
        var replicas = new Thread(SleepUntilStopped) { Name = "replicas", IsBackground = true };
        replicas.Start();

        // The first messages may arrive before it sleeps.
        using var deadline = new CancellationTokenSource(Patience);
        while (await FindReaderAsync() != "replicas")
        {
            await Task.Delay(1, deadline.Token);
        }

        await stop.CancelAsync();
        parker.Wake();
        Assert.True(replicas.Join(Patience));

        void SleepUntilStopped()
        {
            while (!stop.IsCancellationRequested)
            {
                parker.Sleep(Timeout.InfiniteTimeSpan);
            }
        }
    }

    [Fact]
    public async Task Messages_are_read_while_the_thread_of_the_replicas_hangs() =>
        Assert.Equal("lattice-sockets", await FindReaderAsync());

    [Fact]
    public async Task A_long_stream_arrives_whole_and_is_not_read_by_the_threads_that_wait()
    {
        byte[] sent = new byte[4 << 20];
        new Random(1).NextBytes(sent);
        Task<(byte[] Bytes, bool EndedThere)> reading = ReadAllAsync();

        await _far.SendAsync(sent);
        _far.Shutdown(SocketShutdown.Send);

        (byte[] received, bool hasEndedThere) = await reading.WaitAsync(Patience);
        Assert.Equal(sent, received);
        Assert.False(hasEndedThere);

        async Task<(byte[], bool)> ReadAllAsync()
        {
            using var all = new MemoryStream();
            await _stream.CopyToAsync(all).ConfigureAwait(false);
            return (all.ToArray(), SocketPoller.IsServing);
        }
    }

    [Fact]
    public async Task A_waiting_read_ends_when_it_is_cancelled_or_the_connection_is_closed()
    {
        using var cancellation = new CancellationTokenSource();
        Task cancelled = _stream.ReadAsync(Memory<byte>.Empty, cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(Patience));

        Task closed = _stream.ReadAsync(new byte[1]).AsTask();
        await _stream.DisposeAsync();
        await Assert.ThrowsAsync<IOException>(() => closed.WaitAsync(Patience));
    }

    private async Task<string?> FindReaderAsync()
    {
        Task<string?> reading = ReadAsync();
        _far.Send([1]);
        return await reading.WaitAsync(Patience);

        async Task<string?> ReadAsync()
        {
            await _stream.ReadExactlyAsync(new byte[1]).ConfigureAwait(false);
            string? reader = Thread.CurrentThread.Name;

            // The test would otherwise go on on that thread, and wait there for its end.
            await SocketPoller.LeaveAsync();
            return reader;
        }
    }
}

using System.IO.Pipelines;
using Lattice.Embedded.Connections;
using Lattice.Protocol.Streams;

namespace Lattice.Cluster.Tests.Connections;

/// <summary>Backpressure for Orleans clients that do not read their responses.</summary>
public sealed class ResponseWriterTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task No_more_requests_are_read_from_a_client_until_it_reads_its_responses()
    {
        var line = new Pipe(new PipeOptions(pauseWriterThreshold: 1000, resumeWriterThreshold: 500));
        var writer = new ResponseWriter(line.Writer, new UnreadLimit(Limit, () => { }));
        Assert.True(writer.Taken.IsCompleted);
        Task<FlushResult> sending = writer.WriteAsync(new byte[5000]).AsTask();
        Task taken = writer.Taken;
        Assert.False(taken.IsCompleted);

        ReadResult read = await line.Reader.ReadAtLeastAsync(5000).AsTask().WaitAsync(Limit);
        line.Reader.AdvanceTo(read.Buffer.End);

        await taken.WaitAsync(Limit);
        await sending.WaitAsync(Limit);
        Assert.True(writer.Taken.IsCompleted);
    }

    [Fact]
    public async Task A_client_that_reads_no_responses_is_disconnected()
    {
        var line = new Pipe(new PipeOptions(pauseWriterThreshold: 1000, resumeWriterThreshold: 500));
        var ended = new TaskCompletionSource();
        var writer = new ResponseWriter(line.Writer, new UnreadLimit(TimeSpan.FromMilliseconds(50), ended.SetResult));

        await Assert.ThrowsAsync<TimeoutException>(() => writer.WriteAsync(new byte[5000]).AsTask());

        await ended.Task.WaitAsync(Limit);
        Assert.True(writer.Taken.IsCompleted);
    }
}

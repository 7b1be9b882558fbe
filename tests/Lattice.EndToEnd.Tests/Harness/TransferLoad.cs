using System.Collections.Concurrent;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>Writers that each move units between two counters of their own in transactions, and put and delete a third key.</summary>
internal sealed class TransferLoad
{
    public const string Prefix = "transfer/";

    private readonly Task _writers;
    private volatile bool _isStopped;

    public TransferLoad(ILatticeClient client, int writers) =>
        _writers = Task.WhenAll(Enumerable.Range(0, writers).Select(writer => Task.Run(() => WriteAsync(client, writer))));

    /// <summary>The acknowledged writes; those of a key in order. A deletion has no value.</summary>
    public ConcurrentQueue<(string Key, ulong Revision, string? Value)> History { get; } = new();

    /// <summary>The acknowledged transfers; those of a writer in order.</summary>
    public ConcurrentQueue<(int Writer, DateTimeOffset Began, DateTimeOffset Acknowledged)> Times { get; } = new();

    public void WaitForMore(int writes)
    {
        int wanted = History.Count + writes;
        Eventually.Holds(() => History.Count, count => count >= wanted || _writers.IsCompleted, TimeSpan.FromMinutes(2));
    }

    public Task StopAsync()
    {
        _isStopped = true;
        return _writers;
    }

    private async Task WriteAsync(ILatticeClient client, int writer)
    {
        (string from, string to, string note) = ($"{Prefix}from-{writer}", $"{Prefix}to-{writer}", $"{Prefix}note-{writer}");
        for (int i = 1; !_isStopped; i++)
        {
            DateTimeOffset began = DateTimeOffset.UtcNow;
            CommandResult result = await client.ExecuteAsync(
                new Command(
                    [],
                    [
                        Operation.Increment(Encoding.UTF8.GetBytes(from), -1),
                        Operation.Increment(Encoding.UTF8.GetBytes(to)),
                        i % 2 == 0
                            ? Operation.Delete(Encoding.UTF8.GetBytes(note))
                            : Operation.Put(Encoding.UTF8.GetBytes(note), "0"u8.ToArray()),
                    ]
                )
            );
            Times.Enqueue((writer, began, DateTimeOffset.UtcNow));
            History.Enqueue((from, result.Revision, $"{-i}"));
            History.Enqueue((to, result.Revision, $"{i}"));
            History.Enqueue((note, result.Revision, i % 2 == 0 ? null : "0"));
        }
    }
}

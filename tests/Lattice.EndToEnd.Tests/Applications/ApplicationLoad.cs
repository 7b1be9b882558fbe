using System.Collections.Concurrent;
using Orleans.Storage;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>Writers that each repeat a numbered call until it succeeds, and then make the next one.</summary>
internal abstract class ApplicationLoad(int writers) : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    // The test is about losses. Without pauses the writers would use all processors, and everything else would take longer.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly long[] _acknowledged = new long[writers];
    private readonly ConcurrentQueue<Exception> _failures = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _tasks = [];
    private Exception? _lastRepeated;
    private int _repeated;

    public override string ToString() => $"{GetType().Name}: {_acknowledged.Sum()} calls acknowledged, {_repeated} repeated";

    public void Start()
    {
        for (int i = 0; i < writers; i++)
        {
            int writer = i;
            _tasks.Add(Task.Run(() => WriteAsync(writer)));
        }
    }

    /// <summary>Waits until each writer has so many more acknowledgements.</summary>
    public void WaitForEach(int calls)
    {
        long[] targets = [.. _acknowledged.Select(number => number + calls)];
        Eventually.Holds(
            () => Enumerable.Range(0, writers).Count(i => Volatile.Read(ref _acknowledged[i]) < targets[i]),
            waiting => waiting == 0 || !_failures.IsEmpty,
            Timeout,
            () => $"{this}. Last exception: {_lastRepeated}"
        );
        Assert.Empty(_failures);
    }

    /// <summary>Stops the writers, and checks what the application has stored.</summary>
    public async Task StopAndVerifyAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
        Assert.Empty(_failures);
        for (int i = 0; i < writers; i++)
        {
            await VerifyAsync(i, _acknowledged[i]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
        _stop.Dispose();
    }

    /// <summary>Whether the caller has to repeat its call after an exception that would otherwise show a fault.</summary>
    protected virtual bool IsExpected(Exception failure) => false;

    /// <summary>Makes a call.</summary>
    protected abstract Task CallAsync(int writer, long number);

    /// <summary>
    /// Checks that the application has stored all acknowledged calls of a writer. The last call may be stored without an answer.
    /// </summary>
    protected abstract Task VerifyAsync(int writer, long acknowledged);

    private async Task WriteAsync(int writer)
    {
        for (long number = 1; !_stop.IsCancellationRequested; number++)
        {
            while (!await TryAsync(writer, number))
            {
                if (_stop.IsCancellationRequested)
                {
                    return;
                }

                Interlocked.Increment(ref _repeated);
                await Task.Delay(Pause);
            }

            Volatile.Write(ref _acknowledged[writer], number);
            await Task.Delay(Pause);
        }
    }

    private async Task<bool> TryAsync(int writer, long number)
    {
        try
        {
            await CallAsync(writer, number);
            return true;
        }
        catch (Exception e) when (e is InvalidOperationException or InconsistentStateException && !IsExpected(e))
        {
            // Lost state, or a conflict that the grain did not cause.
            _failures.Enqueue(e);
            return true;
        }
        catch (Exception e)
        {
            _lastRepeated = e;
            return false;
        }
    }
}

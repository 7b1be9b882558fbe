using System.Threading.Channels;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Groups;

/// <summary>
/// Queues and batches the requests for one group. Requests that arrive during a call form the next batch, so a lone request never
/// waits. A concurrent call starts only when a full batch is waiting: an earlier one would gather less, and the cluster's cost
/// for each call hardly depends on its size. If the group is far away, concurrent calls also start at intervals, so that a request
/// does not wait for a whole round trip before it is sent.
/// </summary>
internal sealed class BatchQueue<TRequest>
{
    // A group is far away if no call is faster than this.
    private const int FarMs = 10;

    private readonly FastestCall _fastest = new();
    private readonly Channel<TRequest> _waiting;
    private readonly LatticeClientOptions _options;
    private readonly Func<TRequest, int> _sizeOf;
    private readonly Func<List<TRequest>, Task> _send;
    private readonly bool _yields;
    private readonly Lock _taking = new();
    private readonly QueuePace _pace = new();
    private int _calls;
    private int _waitingForRoom;
    private bool _isCallPlanned;
    private long _waitingBytes;

    public BatchQueue(LatticeClientOptions options, Func<TRequest, int> sizeOf, Func<List<TRequest>, Task> send, bool yields = true)
    {
        _yields = yields;
        _options = options;
        _sizeOf = sizeOf;
        _send = send;
        _waiting = Channel.CreateBounded<TRequest>(options.MaxWaitingRequests);
    }

    /// <summary>Is asked about each request before it is sent, and told whether a full batch waits.</summary>
    public Func<TRequest, bool, bool>? Drops { get; init; }

    /// <summary>Adds a request. Waits while the queue is full.</summary>
    /// <exception cref="LatticeOverloadedException">The queue is full, and moves too slowly for the request timeout.</exception>
    public ValueTask AddAsync(TRequest request, CancellationToken cancellation)
    {
        if (!_waiting.Writer.TryWrite(request))
        {
            return IsTooLong()
                ? ValueTask.FromException(new LatticeOverloadedException(BacklogMessage.Text))
                : WaitForRoomAsync(request, cancellation);
        }

        StartCall(request);
        return ValueTask.CompletedTask;
    }

    private bool IsTooLong()
    {
        lock (_taking)
        {
            return _pace.TakesLongerThan(_options.LongestQueueing, _options.MaxWaitingRequests + (long)_waitingForRoom);
        }
    }

    private async ValueTask WaitForRoomAsync(TRequest request, CancellationToken cancellation)
    {
        Interlocked.Increment(ref _waitingForRoom);
        using CancellationTokenSource deadline = _options.Runtime.Deadline(_options.RequestTimeout, cancellation);
        try
        {
            await _waiting.Writer.WriteAsync(request, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new LatticeOverloadedException(
                $"{_options.MaxWaitingRequests} requests for one group have been waiting in this client for "
                    + $"{_options.RequestTimeout.TotalSeconds:0.#} s, and its queue is full. Nothing was done. "
                    + "Make fewer concurrent requests, or check whether the cluster answers ('lattice status')."
            );
        }
        finally
        {
            Interlocked.Decrement(ref _waitingForRoom);
        }

        StartCall(request);
    }

    private void StartCall(TRequest added)
    {
        Interlocked.Add(ref _waitingBytes, _sizeOf(added));
        if (TryBegin())
        {
            _ = RunAsync();
        }
        else if (_fastest.DurationMs is >= FarMs and var roundTripMs && !Interlocked.Exchange(ref _isCallPlanned, true))
        {
            _ = RunLaterAsync(TimeSpan.FromMilliseconds((double)roundTripMs / _options.CallsPerGroup));
        }
    }

    private async Task RunLaterAsync(TimeSpan interval)
    {
        await Task.Delay(interval, _options.Runtime.Time).ConfigureAwait(false);
        Volatile.Write(ref _isCallPlanned, false);
        if (_waiting.Reader.TryPeek(out _) && TryBegin(isPlanned: true))
        {
            await RunAsync().ConfigureAwait(false);
        }
    }

    private bool HasFullBatch() =>
        _waiting.Reader.Count >= _options.MaxBatchRequests || Volatile.Read(ref _waitingBytes) >= _options.MaxBatchBytes;

    private bool TryBegin(bool isPlanned = false)
    {
        // Orders the write to the queue before the read of _calls. A call that is still counted here will find the new request.
        Interlocked.MemoryBarrier();
        int others = Volatile.Read(ref _calls);
        while (others == 0 || (others < _options.CallsPerGroup && (isPlanned || HasFullBatch())))
        {
            int seen = Interlocked.CompareExchange(ref _calls, others + 1, others);
            if (seen == others)
            {
                return true;
            }

            others = seen;
        }

        return false;
    }

    private async Task RunAsync()
    {
        do
        {
            while (Take() is { Count: > 0 } batch)
            {
                long beganMs = _options.Runtime.NowMs;
                await _send(batch).ConfigureAwait(false);
                _fastest.Add(beganMs, _options.Runtime.NowMs);

                // Let the answered callers run first, so that their next requests join the next batch. A lone caller starts
                // its next call itself, which spares a thread.
                if (_yields && (batch.Count > 1 || _waiting.Reader.TryPeek(out _)))
                {
                    await _options.Runtime.Yield();
                }
            }

            Interlocked.Decrement(ref _calls);

            // A request may have been added after the last Take() and before the decrement. Its caller saw all calls busy, so
            // this loop must send it.
        } while (_waiting.Reader.TryPeek(out _) && TryBegin());
    }

    private List<TRequest> Take()
    {
        var batch = new List<TRequest>();
        int bytes = 0;
        long takenBytes = 0;

        // The request that was peeked must be the one that is taken.
        lock (_taking)
        {
            bool hasBacklog = HasFullBatch();
            while (batch.Count < _options.MaxBatchRequests && _waiting.Reader.TryPeek(out TRequest? next))
            {
                int size = _sizeOf(next);
                if ((batch.Count > 0 && bytes + size > _options.MaxBatchBytes) || !_waiting.Reader.TryRead(out _))
                {
                    break;
                }

                takenBytes += size;
                if (Drops?.Invoke(next, hasBacklog) != true)
                {
                    batch.Add(next);
                    bytes += size;
                }
            }

            if (hasBacklog)
            {
                _pace.Add(batch.Count, _options.Runtime.NowMs);
            }
            else
            {
                _pace.Reset();
            }
        }

        Interlocked.Add(ref _waitingBytes, -takenBytes);
        return batch;
    }
}

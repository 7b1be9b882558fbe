namespace Lattice.Etcd.Services;

/// <summary>Reads the requests of a stream in batches, without waiting.</summary>
internal sealed class RequestReader<T> : IAsyncDisposable
    where T : IMessage
{
    private const int MaxBatch = 256;
    private const int MaxBatchBytes = 1 << 20;

    private readonly CancellationTokenSource _closed;
    private readonly IAsyncEnumerator<T> _requests;
    private Task<bool> _next;

    public RequestReader(IAsyncEnumerable<T> requests, CancellationToken cancellation)
    {
        _closed = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _requests = requests.GetAsyncEnumerator(_closed.Token);
        _next = _requests.MoveNextAsync().AsTask();
    }

    /// <summary>Completes at the next request, or the end of the stream.</summary>
    public Task Arrived => _next;

    public bool HasEnded { get; private set; }

    public async ValueTask<List<T>> TakeAsync()
    {
        var batch = new List<T>();
        for (int bytes = 0; _next.IsCompleted && !HasEnded && batch.Count < MaxBatch && bytes < MaxBatchBytes; )
        {
            HasEnded = !await _next;
            if (!HasEnded)
            {
                batch.Add(_requests.Current);
                bytes += _requests.Current.CalculateSize();
                _next = _requests.MoveNextAsync().AsTask();
            }
        }

        return batch;
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await Arrived.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _requests.DisposeAsync();
        _closed.Dispose();
    }
}

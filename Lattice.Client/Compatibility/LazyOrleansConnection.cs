using System.Net;
using Lattice.Client.Gateways;

namespace Lattice.Client.Compatibility;

/// <summary>The Orleans connection to a gateway. It is opened on first use, and reopened on the next use after it has ended.</summary>
internal sealed class LazyOrleansConnection(string address, IPEndPoint endpoint, LatticeClientOptions options, ConnectionActivity activity)
    : IAsyncDisposable
{
    // Opening takes up to half a minute on a very busy machine. A hung node is detected earlier, by its missing greeting.
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private Task<OrleansConnection>? _current;

    /// <summary>Returns the open connection, or opens one.</summary>
    /// <exception cref="LatticeAccessException">The node rejects this client.</exception>
    public Task<OrleansConnection> GetAsync()
    {
        lock (_gate)
        {
            if (
                _current is null
                || _current.IsFaulted
                || _current.IsCanceled
                || (_current.IsCompletedSuccessfully && _current.Result.Ended.IsCancellationRequested)
            )
            {
                Task<OrleansConnection>? former = _current;
                _current = Task.Run(() => OpenAsync(former));
            }

            return _current;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync().ConfigureAwait(false);
        await CloseAsync(_current).ConfigureAwait(false);
    }

    private static async Task CloseAsync(Task<OrleansConnection>? former)
    {
        if (former is null)
        {
            return;
        }

        await ((Task)former).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (former.IsCompletedSuccessfully)
        {
            await former.Result.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<OrleansConnection> OpenAsync(Task<OrleansConnection>? former)
    {
        await CloseAsync(former).ConfigureAwait(false);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token);
        deadline.CancelAfter(OpenTimeout);
        return await OrleansConnection.OpenAsync(address, endpoint, options, activity, deadline.Token).ConfigureAwait(false);
    }
}

using Lattice.Cli.Cluster;
using Lattice.Cli.Status;
using Lattice.Silo.Status;

namespace Lattice.Cli.Dev;

/// <summary>Polls the status of a cluster, and keeps its connection open while it works.</summary>
internal sealed class DevClient(ClusterLocation location) : IAsyncDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private ClusterConnection? _connection;

    /// <summary>Returns the present status. If no node answers, all are unreachable.</summary>
    public async Task<ClusterView> AskAsync(CancellationToken cancellation)
    {
        try
        {
            _connection ??= await ClusterConnection.OpenAsync(location, ConnectTimeout, cancellation);
            return await StatusQuery.AskAsync(_connection.Administration, cancellation);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested && StatusQuery.IsNoAnswer(e))
        {
            await DisposeAsync();
            return await StatusQuery.UnansweredAsync(location, cancellation);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_connection is { } connected)
        {
            _connection = null;
            await connected.DisposeAsync();
        }
    }
}

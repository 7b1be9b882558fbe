using Lattice.Client;

namespace Lattice.Cli.Cluster;

/// <summary>A connection to a located cluster through any of its nodes.</summary>
internal sealed class ClusterConnection : IAsyncDisposable
{
    // Orleans waits for abandoned calls that are still in flight. A command that has its answer must not.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(200);

    private ClusterConnection(LatticeClient client) => Client = client;

    public LatticeClient Client { get; }

    public LatticeAdminClient Administration => Client.Administration;

    /// <summary>Connects to the cluster.</summary>
    /// <param name="location">Addresses and credentials of the cluster.</param>
    /// <param name="timeout">Timeout of the connection and of each request.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    /// <param name="attempt">Silence of a node after which another one is tried; null for the client's default.</param>
    /// <exception cref="CommandFailedException">No node answered.</exception>
    /// <exception cref="LatticeAccessException">The cluster rejects the token or the certificate.</exception>
    public static async Task<ClusterConnection> OpenAsync(
        ClusterLocation location,
        TimeSpan timeout,
        CancellationToken cancellation,
        TimeSpan? attempt = null
    )
    {
        var options = new LatticeClientOptions
        {
            ClusterName = location.Name,
            RequestTimeout = timeout,
            Token = location.Token,
            Tls = location.ClientTls,
        };
        options.AttemptTimeout = attempt ?? options.AttemptTimeout;
        foreach (MemberLocation member in location.Members)
        {
            options.Gateways.Add(member.Gateway);
        }

        // The client applies the timeout itself. Closing failed connections may take longer, so this is not awaited.
        Task<LatticeClient> connecting = LatticeClient.ConnectAsync(options, cancellation);
        try
        {
            return new ClusterConnection(await connecting.WaitAsync(timeout + CloseTimeout, cancellation));
        }
        catch (Exception e)
            when (!cancellation.IsCancellationRequested && e is not LatticeAccessException && e is LatticeException or TimeoutException)
        {
            string cause = await SiteQuery.FindStandbyAsync(location, cancellation) is null
                ? DescribeFailure(location)
                : $"The nodes of {location.Source} are a standby, which serves no reads or writes. Nothing was done. Use the primary. "
                    + "If that is lost, run 'lattice admin promote'.";
            throw new CommandFailedException(ExitCodes.Unavailable, cause, e);
        }
    }

    /// <summary>Describes which nodes were tried, and what to do.</summary>
    public static string DescribeFailure(ClusterLocation location) =>
        $"No node{(location.Name.Length > 0 ? $" of cluster '{location.Name}'" : "")} answered; "
        + $"tried {string.Join(", ", location.Members)} (from {location.Source}). "
        + "Nothing was done. Check that the nodes run ('lattice start N CONFIG', or their service) and that this "
        + "machine reaches the addresses."
        + (
            location.Tls is null
                ? " If the cluster uses TLS, the configuration (--config) needs a certificate for this machine "
                    + "([security] tls_certificate, tls_key, tls_ca)."
                : ""
        );

    /// <summary>Lets transactions unlock their keys, and then closes the connection within <see cref="CloseTimeout"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        await Client.DrainAsync();
        Task closing = Task.Run(async () => await Client.DisposeAsync());
        await closing.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}

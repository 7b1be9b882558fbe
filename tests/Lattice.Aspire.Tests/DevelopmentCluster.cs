using Aspire.Hosting;
using Aspire.Hosting.Testing;

namespace Lattice.Aspire.Tests;

/// <summary>The repository's AppHost with its dashboard, three nodes and the web samples. Started once for all tests.</summary>
public sealed class DevelopmentCluster : IAsyncLifetime
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    private readonly DashboardAddresses _dashboard = new();

    public DistributedApplication Application { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        IDistributedApplicationTestingBuilder builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.Lattice_AppHost>(
            [.. _dashboard.Settings.Select(s => $"--{s.Key}={s.Value}")],
            (options, _) => options.DisableDashboard = false
        );
        Application = await builder.BuildAsync();
        using var deadline = new CancellationTokenSource(StartTimeout);
        await Application.StartAsync(deadline.Token);
        foreach (string resource in (string[])["lattice-1", "lattice-2", "lattice-3", "lattice", "web-service", "shop"])
        {
            await Application.ResourceNotifications.WaitForResourceHealthyAsync(resource, deadline.Token);
        }
    }

    public async Task DisposeAsync() => await Application.DisposeAsync();

    /// <summary>A client of the dashboard's API.</summary>
    public HttpClient CreateDashboardClient() => Application.CreateHttpClient("aspire-dashboard", "http");
}

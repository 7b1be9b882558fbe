using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>An application with an Orleans silo in this process.</summary>
internal sealed class Application : IAsyncDisposable
{
    private readonly IHost _host;

    private Application(IHost host) => _host = host;

    public IServiceProvider Services => _host.Services;

    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    public SiloAddress Silo => Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    /// <summary>Starts an application.</summary>
    /// <param name="configure">Configures the silo.</param>
    /// <param name="configureFirst">Configures the application's services before the silo is added.</param>
    public static async Task<Application> StartAsync(Action<ISiloBuilder> configure, Action<IServiceCollection>? configureFirst = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromSeconds(5));
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        configureFirst?.Invoke(builder.Services);
        builder.UseOrleans(configure);
        var application = new Application(builder.Build());
        try
        {
            await application._host.StartAsync();
            return application;
        }
        catch
        {
            await ((IAsyncDisposable)application._host).DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    /// <summary>Waits until this silo knows the grains of all silos. Orleans reads them after the start.</summary>
    public Task WaitForSilosAsync(int count) =>
        Eventually.HoldsAsync(
            () => Services.GetRequiredService<IClusterManifestProvider>().Current.Silos.Count == count,
            TimeSpan.FromSeconds(60),
            $"the silo knows the grains of {count} silos"
        );

    /// <summary>Waits until the cluster has leaders.</summary>
    public Task WaitUntilLedAsync() =>
        Eventually.HoldsAsync(
            () =>
                Services.GetRequiredService<Lattice.Core.Hosting.ReplicaHost>() is { Catalog.IsBootstrapped: true } host
                && Enumerable.Range(0, host.Catalog.Groups.Length + 1).All(group => host.LeaderOf((uint)group) != 0),
            TimeSpan.FromSeconds(60),
            "every group has a leader"
        );
}

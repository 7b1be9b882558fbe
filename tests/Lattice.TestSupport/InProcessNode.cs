using Lattice.Core.Hosting;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.TestSupport;

/// <summary>A node in this process, hosted like an application.</summary>
public sealed class InProcessNode : IAsyncDisposable
{
    private readonly IHost _host;

    private InProcessNode(int id, IHost host) => (Id, _host) = (id, host);

    public int Id { get; }

    public ReplicaHost Host => _host.Services.GetRequiredService<ReplicaHost>();

    public IServiceProvider Services => _host.Services;

    public static async Task<InProcessNode> StartAsync(NodeSettings settings, Action<ISiloBuilder>? configure = null)
    {
        HostApplicationBuilder builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromSeconds(5));
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        builder.UseOrleans(silo =>
        {
            silo.AddLattice(settings);

            // Orleans forces full collections at each start, which would visit a million empty entries for every silo in this process.
            silo.Configure<GrainDirectoryOptions>(o => o.CacheSize = 1000);
            configure?.Invoke(silo);
        });
        IHost built = builder.Build();
        try
        {
            await built.StartAsync();
            return new InProcessNode(settings.Node, built);
        }
        catch
        {
            await DisposeAsync(built);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await DisposeAsync(_host);
    }

    private static ValueTask DisposeAsync(IHost host) => ((IAsyncDisposable)host).DisposeAsync();
}

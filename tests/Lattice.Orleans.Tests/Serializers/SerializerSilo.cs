using Lattice.Client;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Orleans.Storage;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>A silo that is not started, with a default grain storage and streams.</summary>
internal sealed class SerializerSilo : IDisposable
{
    public static readonly GrainId Grain = GrainId.Create("cart", "42");

    private readonly IHost _host;

    public SerializerSilo(Action<ISiloBuilder>? configure = null, InMemoryLatticeClient? lattice = null)
    {
        Lattice = lattice ?? new InMemoryLatticeClient();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.AddProvider(Log);
        builder.Services.AddSingleton<ILatticeClient>(Lattice);
        builder.UseOrleans(silo =>
        {
            silo.UseLatticeClustering().AddLatticeGrainStorageAsDefault().AddLatticeStreams("events");
            configure?.Invoke(silo);
        });
        _host = builder.Build();
    }

    public InMemoryLatticeClient Lattice { get; }

    public RecordedLog Log { get; } = new();

    public IServiceProvider Services => _host.Services;

    public IGrainStorage Storage => Services.GetRequiredKeyedService<IGrainStorage>("Default");

    /// <summary>The serializer that version 0.5.0 uses with this configuration.</summary>
    public IGrainStorageSerializer Configured => Services.GetProviderOptions<LatticeGrainStorageOptions>("Default").GrainStorageSerializer;

    public IGrainStorageSerializer Binary => new OrleansGrainStorageSerializer(Services.GetRequiredService<Serializer>());

    public StateSerializer CreateSerializer(IGrainStorageSerializer? chosen = null) =>
        new(Services, Services.GetProviderOptions<LatticeGrainStorageOptions>("Default"), chosen ?? Configured, allowsLoss: false);

    public void Dispose() => _host.Dispose();
}

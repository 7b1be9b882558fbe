using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace Lattice.Grains;

/// <summary>Tells a stopping node whether a silo without a node is about to stop too, before Orleans' membership shows it.</summary>
[GrainInterfaceType("lattice.stop-service")]
internal interface IStopService : IGrainService
{
    [Alias("is-stopping")]
    ValueTask<bool> IsStopping();
}

internal sealed class StopService(GrainId self, Orleans.Runtime.Silo host, ILoggerFactory loggers, IHostApplicationLifetime lifetime)
    : GrainService(self, host, loggers),
        IStopService
{
    public ValueTask<bool> IsStopping() => new(lifetime.ApplicationStopping.IsCancellationRequested);
}

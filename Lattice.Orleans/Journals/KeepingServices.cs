using Lattice.Orleans.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;

namespace Lattice.Orleans.Journals;

/// <summary>
/// Orleans' StateStorage applies events to a copy of the stored state. This lets the copy keep the values of other versions.
/// </summary>
internal sealed class KeepingServices(ILogConsistencyProtocolServices orleans, ExactJson json) : ILogConsistencyProtocolServices
{
    public GrainId GrainId => orleans.GrainId;

    public string MyClusterId => orleans.MyClusterId;

    /// <summary>Replaces Orleans' services, whether a provider adds them before or after this call.</summary>
    public static void AddTo(ISiloBuilder silo)
    {
        // Their class is internal, and only the registration of a provider adds them.
        var scratch = new ScratchSilo(new ServiceCollection(), silo.Configuration);
        scratch.AddStateStorageBasedLogConsistencyProviderAsDefault();
        Type factory = typeof(Factory<IGrainContext, ILogConsistencyProtocolServices>);
        Func<IServiceProvider, object> ofOrleans = scratch
            .Services.Single(service => service.ServiceType == factory)
            .ImplementationFactory!;
        silo.Services.AddSingleton<Factory<IGrainContext, ILogConsistencyProtocolServices>>(services =>
        {
            var create = (Factory<IGrainContext, ILogConsistencyProtocolServices>)ofOrleans(services);
            return grain => new KeepingServices(create(grain), services.GetRequiredService<ExactJson>());
        });
    }

    public T DeepCopy<T>(T value) => json.TryCopyKeeping(value, out T copy) ? copy : orleans.DeepCopy(value);

    public void ProtocolError(string msg, bool throwexception) => orleans.ProtocolError(msg, throwexception);

    public void CaughtException(string where, Exception e) => orleans.CaughtException(where, e);

    public void CaughtUserCodeException(string callback, string where, Exception e) => orleans.CaughtUserCodeException(callback, where, e);

    public void Log(LogLevel level, string format, params object[] args) => orleans.Log(level, format, args);

    private sealed record ScratchSilo(IServiceCollection Services, IConfiguration Configuration) : ISiloBuilder;
}

using System.Collections.Concurrent;
using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Embedded.Embedding;

/// <summary>
/// The storage of Lattice's own grains under its released name. Applications of version 0.2.0 could use it for their grains by
/// mistake, and their states must be found. A provider that the application adds with the same name takes precedence.
/// </summary>
internal sealed partial class ReleasedGrainStorage(
    [FromKeyedServices(LatticeStorage.Name)] IGrainStorage own,
    ILogger<ReleasedGrainStorage> logger
) : IGrainStorage
{
    private const string Name = "lattice";

    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    public static void AddTo(IServiceCollection services) =>
        services.TryAddKeyedSingleton<IGrainStorage>(Name, static (provided, _) =>
            ActivatorUtilities.CreateInstance<ReleasedGrainStorage>(provided)
        );

    /// <inheritdoc/>
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (_warned.TryAdd(stateName, true))
        {
            LogInternal(stateName);
        }

        return own.ReadStateAsync(stateName, grainId, grainState);
    }

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        own.WriteStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        own.ClearStateAsync(stateName, grainId, grainState);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The grain state '{State}' is in the storage provider 'lattice', which is for the nodes' internal state. For new states, "
            + "add a provider of another name with AddLatticeGrainStorage"
    )]
    private partial void LogInternal(string state);
}

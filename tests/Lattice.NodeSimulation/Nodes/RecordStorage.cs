using System.Globalization;
using System.Text.Json;
using Lattice.Core.Catalog;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>Grain state as JSON in the system group, without Orleans' serializer and compression.</summary>
internal sealed class RecordStorage(SystemRecordStore records) : IGrainStorage
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static IStateStore<T> Open<T>(IServiceProvider node, string name)
        where T : class, new() =>
        new GrainStateStore<T>(
            new RecordStorage(node.GetRequiredService<SystemRecordStore>()),
            default,
            name,
            $"The state '{name}' is unavailable.",
            node.GetRequiredService<TimeProvider>(),
            node.GetRequiredService<ILogger<RecordStorage>>()
        );

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        SystemValue found = await records.ReadAsync($"grains/{stateName}", Timeout) ?? throw new TimeoutException("No majority.");
        grainState.ETag = found.Revision.ToString(CultureInfo.InvariantCulture);
        grainState.State = found.Revision == 0 ? grainState.State : JsonSerializer.Deserialize<T>(found.Value.Span)!;
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        ulong revision = ulong.Parse(grainState.ETag!, CultureInfo.InvariantCulture);
        SystemWrite written = await records.WriteAsync(
            $"grains/{stateName}",
            revision,
            JsonSerializer.SerializeToUtf8Bytes(grainState.State),
            Timeout
        );
        grainState.ETag = written.Outcome switch
        {
            SystemWriteOutcome.Done => written.Record.Revision.ToString(CultureInfo.InvariantCulture),
            SystemWriteOutcome.Conflict => throw new InconsistentStateException(written.Message),
            _ => throw new TimeoutException(written.Message),
        };
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();
}

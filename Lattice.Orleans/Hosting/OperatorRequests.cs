using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Grains;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Hosting;

/// <summary>Executes the <see cref="SiloRequests"/> for which this silo has the classes, and follows the erasures.</summary>
internal sealed class OperatorRequests(IServiceProvider services, ILogger<OperatorRequests> logger)
    : Upkeep("the requests of 'lattice grains'", ProviderClock.Of(services), logger)
{
    private const int MaxRunning = 4;

    private readonly List<Task> _running = [];
    private readonly List<LatticeProviderOptions> _clusters = DataClusters.Of(services);
    private readonly ProviderClients _clients = services.GetRequiredService<ProviderClients>();
    private readonly string _service = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
    private readonly string _set = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId;

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        await ObserveEndedAsync().ConfigureAwait(false);
        List<KeyValuePair<string, ulong>> closed = [];
        foreach (LatticeProviderOptions cluster in _clusters)
        {
            ILatticeClient client = await _clients.GetAsync(cluster).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
            closed.AddRange(
                await new ErasureMarks(client, _service).ReadClosedAsync(ReadConsistency.Local, cancellation).ConfigureAwait(false)
            );
            await StartRequestsAsync(cluster, new SiloRequests(client, _service, Time), cancellation).ConfigureAwait(false);
        }

        _clients.Closed.Update(closed);
        return SiloRequests.Interval;
    }

    private static async Task<SiloAnswer> AnswerFailureAsync(Func<Task<SiloAnswer>> work)
    {
        try
        {
            return await work().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The application's serializer and the functions of its indexes may throw anything.
            return new SiloAnswer(Error: e.Message);
        }
    }

    private async Task StartRequestsAsync(LatticeProviderOptions cluster, SiloRequests requests, CancellationToken cancellation)
    {
        foreach ((byte[] key, SiloRequest request) in await requests.FindAsync(cancellation).ConfigureAwait(false))
        {
            if (_running.Count < MaxRunning && (request.Set ?? _set) == _set && FindWork(cluster, request, cancellation) is { } found)
            {
                _running.Add(requests.AnswerAsync(key, () => AnswerFailureAsync(found), cancellation));
            }
        }
    }

    private Func<Task<SiloAnswer>>? FindWork(LatticeProviderOptions cluster, SiloRequest request, CancellationToken cancellation)
    {
        return request.Release is not null
            ? ReleaseAsync
            : services
                .GetKeyedServices<LatticeGrainStorage>(KeyedService.AnyKey)
                .Where(storage => services.GetProviderOptions<LatticeGrainStorageOptions>(storage.Name).SharesClusterWith(cluster))
                .Select(storage => FindWork(storage, request, cancellation))
                .FirstOrDefault(work => work is not null);

        async Task<SiloAnswer> ReleaseAsync()
        {
            await new GrainRelease(services).RunAsync(request.Release!).ConfigureAwait(false);
            return new SiloAnswer();
        }
    }

    /// <summary>Returns null if the request is not for this storage of this silo.</summary>
    private Func<Task<SiloAnswer>>? FindWork(LatticeGrainStorage storage, SiloRequest request, CancellationToken cancellation)
    {
        if (
            request.Edit is { } edit
            && storage.States.Kinds.FirstOrDefault(kind => kind.Set == new StateSet(edit.Name, GrainType.Create(edit.Type))) is { } state
        )
        {
            return () => StateEdit.Of(state.State, storage, services).RunAsync(edit, cancellation);
        }

        if (
            request.Index is { } wanted
            && wanted.Storage == storage.Name
            && storage.Indexes.FindOfOwnGrains(wanted.Class, wanted.Name) is { } monitor
        )
        {
            return () => IndexQuery.Of(monitor).RunAsync(wanted, cancellation);
        }

        return null;
    }

    /// <summary>The failure of one becomes that of the step, which is logged.</summary>
    private Task ObserveEndedAsync()
    {
        List<Task> ended = _running.FindAll(answer => answer.IsCompleted);
        _running.RemoveAll(ended.Contains);
        return Task.WhenAll(ended);
    }
}

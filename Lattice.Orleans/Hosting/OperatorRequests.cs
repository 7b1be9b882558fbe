using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Hosting;

/// <summary>Executes the <see cref="SiloRequests"/> for whose states and indexes this silo has the classes.</summary>
internal sealed class OperatorRequests(IServiceProvider services, ILogger<OperatorRequests> logger)
    : Upkeep("the requests of 'lattice grains'", ProviderClock.Of(services), logger)
{
    private const int MaxRunning = 4;

    private readonly List<Task> _running = [];

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        await ObserveEndedAsync().ConfigureAwait(false);
        var byCluster = new Dictionary<ILatticeClient, List<LatticeGrainStorage>>();
        foreach (LatticeGrainStorage storage in services.GetKeyedServices<LatticeGrainStorage>(KeyedService.AnyKey))
        {
            ILatticeClient client = await storage.States.ConnectAsync().AsTask().WaitAsync(cancellation).ConfigureAwait(false);
            byCluster.TryAdd(client, []);
            byCluster[client].Add(storage);
        }

        foreach ((ILatticeClient client, List<LatticeGrainStorage> storages) in byCluster)
        {
            var requests = new SiloRequests(client, storages[0].States.Service, Time);
            foreach ((byte[] key, SiloRequest request) in await requests.FindAsync(cancellation).ConfigureAwait(false))
            {
                if (
                    _running.Count < MaxRunning
                    && storages.Select(storage => FindWork(storage, request, cancellation)).FirstOrDefault(work => work is not null)
                        is { } found
                )
                {
                    _running.Add(requests.AnswerAsync(key, () => AnswerFailureAsync(found), cancellation));
                }
            }
        }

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

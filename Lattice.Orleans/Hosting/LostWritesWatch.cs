using Lattice.Client.Core.Recipes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Lattice.Protocol;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Hosting;

/// <summary>
/// Ends a silo whose cluster may have lost writes, as Orleans ends one that was declared dead. Its grains would pass on what they
/// remember, and a graceful stop would let them write it. The check sends no request.
/// </summary>
internal sealed class LostWritesWatch(IServiceProvider services, ILogger<LostWritesWatch> logger)
    : Upkeep("the history of its cluster", ProviderClock.Of(services), logger)
{
    private const string Reason =
        "The Lattice cluster was restored, recovered or promoted, and may lack writes that this silo's grains remember. "
        + "The silo counts as dead. Start it again.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<DataProvider, ulong> _seen = [];

    /// <summary>A restore stops the silo of a node anyway, and after a forced election it may be the only one that is left.</summary>
    public override void Participate(ISiloLifecycle observer)
    {
        if (services.GetService<NodeInProcess>() is null)
        {
            base.Participate(observer);
        }
    }

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        ProviderClients clients = services.GetRequiredService<ProviderClients>();
        foreach (DataProvider provider in services.GetServices<DataProvider>())
        {
            HistoryIds history = IClientHistory.Of(await clients.GetForReadingAsync(provider.Options).ConfigureAwait(false));
            if (history.MayLackWritesOf(_seen.GetValueOrDefault(provider)))
            {
                services.GetRequiredService<IFatalErrorHandler>().OnFatalException(this, Reason);
            }

            if (history.Id != 0)
            {
                _seen[provider] = history.Id;
            }
        }

        return Interval;
    }
}

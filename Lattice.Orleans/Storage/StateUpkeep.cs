using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Lattice.Orleans.States;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Storage;

/// <summary>Announces the silo in each cluster that has data of the application, and adds its states to the layout there.</summary>
internal sealed class StateUpkeep : Upkeep
{
    private readonly ProviderClients _clients;
    private readonly ClusterOptions _cluster;
    private readonly SiloWarnings _warnings;
    private readonly List<Target> _targets = [];
    private readonly Lazy<FormerStorage[]> _moves;

    public StateUpkeep(IServiceProvider services, ILogger<StateUpkeep> logger)
        : base("its states", ProviderClock.Of(services), logger)
    {
        _clients = services.GetRequiredService<ProviderClients>();
        _moves = new(() =>
            [.. services.GetKeyedServices<LatticeGrainStorage>(KeyedService.AnyKey).Select(s => s.Former).OfType<FormerStorage>()]
        );
        _warnings = services.GetRequiredService<SiloWarnings>();
        _cluster = services.GetRequiredService<IOptions<ClusterOptions>>().Value;
        foreach (DataProvider provider in services.GetServices<DataProvider>())
        {
            Target? target = _targets.Find(other => other.Options.SharesClusterWith(provider.Options));
            if (target is null)
            {
                _targets.Add(target = new Target(provider.Options, new Announcer($"states-{_targets.Count}", services)));
            }

            if (provider.Options is LatticeGrainStorageOptions)
            {
                IEnumerable<StateKind> kinds = services.GetRequiredService<StateKind[]>().Where(kind => kind.Storage == provider.Name);
                target.States.UnionWith(kinds.Select(kind => new DeclaredState(kind.Storage, kind.Name, $"{kind.Grain}", $"{kind.State}")));
            }
        }
    }

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(_targets.Select(target => StepAsync(target, cancellation))).ConfigureAwait(false);
        await Task.WhenAll(_moves.Value.Select(move => move.NoteBeginAsync(cancellation))).ConfigureAwait(false);
        return Announcer.Interval;
    }

    protected override Task WithdrawAsync(CancellationToken cancellation) =>
        Task.WhenAll(_targets.Select(target => WithdrawAsync(target, cancellation)));

    private async Task WithdrawAsync(Target target, CancellationToken cancellation) =>
        await target
            .Announcer.WithdrawAsync(await _clients.GetAsync(target.Options).ConfigureAwait(false), cancellation)
            .ConfigureAwait(false);

    private async Task StepAsync(Target target, CancellationToken cancellation)
    {
        ILatticeClient lattice = await _clients.GetAsync(target.Options).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        SiloAnnouncement announcement = target.Announcer.Plain with { Warnings = _warnings.Texts };
        await target.Announcer.AnnounceAsync(lattice, announcement, cancellation).ConfigureAwait(false);
        await new LayoutRecords(lattice, _cluster.ServiceId)
            .UpdateAsync(layout => Complete(layout, target), cancellation)
            .ConfigureAwait(false);
        target.HasClaimed = true;
    }

    private static Layout Complete(Layout layout, Target target)
    {
        // Only a starting silo changes the class of known states. Two versions would otherwise keep replacing it.
        DeclaredState[] known = layout.States;
        DeclaredState[] added = [.. target.States.Except(known).Where(own => !target.HasClaimed || !Array.Exists(known, own.IsSameKind))];
        if (added.Length > 0)
        {
            layout = layout with { States = [.. known.Where(state => !Array.Exists(added, state.IsSameKind)), .. added] };
        }

        // Status finds an application by its layout. One that has only journals would have none.
        return layout.Version == 0 ? layout with { } : layout;
    }

    /// <summary>The providers that use one cluster.</summary>
    private sealed record Target(LatticeProviderOptions Options, Announcer Announcer)
    {
        public HashSet<DeclaredState> States { get; } = [];

        public bool HasClaimed { get; set; }
    }
}

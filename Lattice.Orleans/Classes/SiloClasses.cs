using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Classes;

/// <summary>The classes that a silo has to add to a cluster's layout before it stores anything. An Orleans client has none.</summary>
/// <param name="isInCluster">Whether a provider uses that cluster.</param>
/// <param name="services">Services of the process.</param>
internal sealed class SiloClasses(Func<LatticeProviderOptions, bool> isInCluster, IServiceProvider services)
{
    private readonly OwnClasses _own = services.GetRequiredService<OwnClasses>();

    private readonly Lazy<StoredKind[]> _kinds = new(() =>
        Array.FindAll(services.GetService<StoredKind[]>() ?? [], kind => kind.IsExact && isInCluster(kind.Options))
    );

    private readonly Lazy<bool> _readsStreams = new(() =>
        services.GetServices<DataProvider>().Any(provider => provider.Options is LatticeStreamOptions && isInCluster(provider.Options))
    );

    private IEnumerable<StoredKind> OwnKinds => _kinds.Value.Where(kind => !OrleansData.Includes(kind.Declared));

    /// <summary>Returns the states of each kind, as a class with one member.</summary>
    public IEnumerable<OwnClass> FindRoots() => OwnKinds.Select(kind => _own.OfRoot(kind.ToString(), kind.Declared));

    /// <summary>
    /// Returns the classes that the grains declare, and those of the layout that the silo has too. An earlier run may have published these,
    /// or stored them where any class can stand.
    /// </summary>
    /// <param name="merge">Has the layout.</param>
    /// <param name="isStarting">A class of events that comes later keeps only its own events from the silo.</param>
    public List<OwnClass> FindClasses(ClassMerge merge, bool isStarting)
    {
        OwnClass[] known = [.. merge.FindOwnClasses()];
        IEnumerable<OwnClass> stored = _kinds.Value is [] ? [] : known.Where(own => own.Event is null);
        IEnumerable<OwnClass> published =
            isStarting && _readsStreams.Value ? known.Where(own => own.Event is not null && IsOfSilos(own)) : [];
        return
        [
            .. _own.Within(OwnKinds.Select(kind => kind.Declared)),
            .. _own.Within(stored.Select(own => own.Shape!.Type)),
            .. published,
        ];

        bool IsOfSilos(OwnClass own) => merge.Find(own)!.Versions.Any(version => !version.IsOfClient);
    }

    /// <summary>The events of journals are never rewritten, so they lose no value.</summary>
    public string[] CheckRemovedMembers(ClassLayout stored, KnownClasses known, IEnumerable<OwnClass> fitting)
    {
        Type[] states = [.. OwnKinds.Where(kind => kind.Folder != Folders.Journals).Select(kind => kind.Declared)];
        return [.. _own.Below(states).Intersect(fitting).SelectMany(new RemovedMembers(stored, known).Check)];
    }

    /// <summary>The layout says nothing about the stored values of a kind that it lacks.</summary>
    public async Task<string[]> CheckNewKindsAsync(
        ILatticeClient lattice,
        string service,
        ClassLayout stored,
        KnownClasses known,
        CancellationToken cancellation
    )
    {
        HashSet<string> names = [.. stored.Classes.SelectMany(record => record.Names)];
        var sample = new StoredSample(lattice, service, services.GetRequiredService<ExactJson>(), known);
        var renamed = new RenamedKinds(lattice, service, stored, _own, _kinds.Value);
        IEnumerable<Task<string[]>> checks = OwnKinds
            .Where(kind => !names.Contains(kind.ToString()))
            .SelectMany(kind => new[] { sample.CheckAsync(kind, cancellation), renamed.CheckAsync(kind, cancellation) });
        string[][] found = await Task.WhenAll(checks).ConfigureAwait(false);
        return [.. found.SelectMany(conflicts => conflicts).Distinct()];
    }
}

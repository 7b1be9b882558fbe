using Lattice.Client.Core.Applications;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Compares the implicit subscribers in the layout with those of the running silos. Orleans knows only the latter. While the last silo with
/// a class restarts, it would count the events of that class as delivered.
/// </summary>
/// <param name="bindings">Has the classes of this set's running silos.</param>
/// <param name="areServed">Whether the provider serves implicit subscriptions.</param>
/// <param name="cluster">The <c>ClusterId</c> of this set.</param>
/// <param name="predicates">Turn patterns into predicates.</param>
/// <param name="logger">Logs patterns that cannot be used.</param>
internal sealed partial class ImplicitSubscribers(
    GrainBindingsResolver bindings,
    bool areServed,
    string cluster,
    IEnumerable<IStreamNamespacePredicateProvider> predicates,
    ILogger logger
)
{
    private readonly Lock _gate = new();

    // Classes that this silo has seen running, and not yet in the layout. Their silo may end before any silo has stored them.
    private readonly List<Subscriber> _unrecorded = [];
    private (MajorMinorVersion Manifest, Subscriber[] Classes)? _running;
    private (Subscriber[] Running, Subscriber[] Others, SubscriberView View)? _current;
    private SubscriberView? _oldestInUse;

    /// <summary>Returns the same object for as long as no class and no set of silos comes or goes.</summary>
    public SubscriberView ViewOf(StreamLayout layout)
    {
        lock (_gate)
        {
            Subscriber[] running = FindRunning();
            Subscriber[] others = Array.FindAll(FindOthers(layout, running), other => areServed || other.IsRemoved);
            var place = new SetPlace(layout, cluster);
            if (
                _current is not var (wereRunning, wereOthers, view)
                || !wereRunning.SequenceEqual(running)
                || !wereOthers.SequenceEqual(others)
                || !view.Place.IsSameAs(place)
                || view.Classes.IsOutdated
            )
            {
                _current = (running, others, CreateView(running, others, place));
            }

            return _current!.Value.View;
        }
    }

    /// <summary>Returns the view for a new reader, which works only while that view stays the present one.</summary>
    public SubscriberView ViewForReader(StreamLayout layout)
    {
        lock (_gate)
        {
            SubscriberView view = ViewOf(layout);
            _oldestInUse ??= view;
            return view;
        }
    }

    /// <summary>Whether a reader has a view that is no longer true.</summary>
    public bool IsOutdated(StreamLayout layout)
    {
        lock (_gate)
        {
            return _oldestInUse is not null && _oldestInUse != ViewOf(layout);
        }
    }

    public void NoteThatReadersHaveEnded()
    {
        lock (_gate)
        {
            _oldestInUse = null;
        }
    }

    /// <summary>Returns the same object if the layout has all classes that this silo has seen, with their present patterns.</summary>
    public StreamLayout AddSeenTo(StreamLayout layout)
    {
        lock (_gate)
        {
            Subscriber[] running = FindRunning();
            Subscriber[] others = FindOthers(layout, running);
            Subscriber[] all = new SetPlace(layout, cluster).IsFirst ? [.. running, .. others] : AddTo(layout.Subscribers, running);
            return all.ToHashSet().SetEquals(layout.Subscribers) ? layout : layout with { Subscribers = all };
        }
    }

    /// <summary>
    /// A later set replaces nothing. If its class has another pattern in the layout, the first set keeps events for a variant.
    /// </summary>
    private static Subscriber[] AddTo(Subscriber[] recorded, Subscriber[] running)
    {
        Subscriber[] added =
        [
            .. running
                .Except(recorded)
                .Select(seen => Array.Exists(recorded, known => known.Class == seen.Class && !known.IsRemoved) ? seen.AsVariant() : seen)
                .Except(recorded),
        ];
        return [.. recorded.Where(known => !Array.Exists(added, seen => seen.Class == known.Class)), .. added];
    }

    private static IEnumerable<Subscriber> UnderAllNames(Subscriber running) =>
        [running, running.AsVariant(), Subscriber.OfAnyClass(running.Pattern)];

    private static bool IsAmong(Subscriber recorded, Subscriber[] running) =>
        running.SelectMany(UnderAllNames).Any(known => known.Class == recorded.Class);

    private static IEnumerable<Subscriber> SubscriptionsOf(GrainBindings grain) =>
        from binding in grain.Bindings
        where binding.GetValueOrDefault(WellKnownGrainTypeProperties.BindingTypeKey) == WellKnownGrainTypeProperties.StreamBindingTypeValue
        select new Subscriber(grain.GrainType.ToString()!, binding[WellKnownGrainTypeProperties.StreamBindingPatternKey]);

    /// <summary>Returns the classes that do not run now.</summary>
    private Subscriber[] FindOthers(StreamLayout layout, Subscriber[] running)
    {
        _unrecorded.RemoveAll(seen => IsAmong(seen, layout.Subscribers) || IsAmong(seen, running));
        _unrecorded.AddRange(running.Where(seen => !IsAmong(seen, layout.Subscribers)));
        return [.. layout.Subscribers.Concat(_unrecorded).Where(known => !IsAmong(known, running) && !HasReturned(known))];
    }

    /// <summary>The layout has a class of explicit subscribers only after an operator has given it up.</summary>
    private bool HasReturned(Subscriber recorded) =>
        SubscriberNames.IsExplicit(recorded.Class)
        && new RunningClasses(bindings).HasNow(GrainType.Create(SubscriberNames.ClassOf(recorded.Class)));

    private SubscriberView CreateView(Subscriber[] running, Subscriber[] others, SetPlace place) =>
        new(
            Compile(running.SelectMany(UnderAllNames)),
            Compile(others.Where(other => !other.IsRemoved)),
            [.. others.Where(other => other.IsRemoved).Select(other => other.Class)],
            new RunningClasses(bindings),
            place
        );

    private Subscriber[] FindRunning()
    {
        if (!areServed)
        {
            return [];
        }

        var (manifest, classes) = bindings.GetAllBindings();
        if (_running?.Manifest != manifest)
        {
            IEnumerable<Subscriber> all = classes.Values.SelectMany(SubscriptionsOf).Distinct();
            _running = (manifest, [.. all.OrderBy(known => known.ToString(), StringComparer.Ordinal)]);
        }

        return _running!.Value.Classes;
    }

    private ILookup<string, IStreamNamespacePredicate?> Compile(IEnumerable<Subscriber> subscribers) =>
        subscribers.ToLookup(subscriber => subscriber.Class, subscriber => Compile(subscriber.Pattern), StringComparer.Ordinal);

    private IStreamNamespacePredicate? Compile(string pattern)
    {
        try
        {
            IStreamNamespacePredicate? found = null;
            return predicates.Any(provider => provider.TryGetPredicate(pattern, out found))
                ? found
                : throw new NotSupportedException("This silo has no provider of such predicates.");
        }
        catch (Exception e)
        {
            // The pattern names a class of predicates that this version does not have.
            LogUnknown(pattern, e.Message);
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Events do not wait for the implicit subscriber '{Pattern}'. {Reason}")]
    private partial void LogUnknown(string pattern, string reason);
}

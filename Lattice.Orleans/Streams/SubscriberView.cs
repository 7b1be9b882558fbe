using Lattice.Client.Core.Applications;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>The subscribers at one moment, by their <see cref="SubscriberNames"/>. A predicate of null matches nothing.</summary>
/// <param name="present">The implicit ones of this set's running silos.</param>
/// <param name="absent">The implicit ones that are expected back, or that another set has.</param>
/// <param name="removed">Those that an operator has given up.</param>
/// <param name="classes">The grain classes of this set.</param>
/// <param name="place">The sets of silos.</param>
internal sealed class SubscriberView(
    ILookup<string, IStreamNamespacePredicate?> present,
    ILookup<string, IStreamNamespacePredicate?> absent,
    HashSet<string> removed,
    RunningClasses classes,
    SetPlace place
)
{
    public RunningClasses Classes => classes;

    public SetPlace Place => place;

    /// <summary>The subscribers that this set does not serve, as far as they are known before a delivery.</summary>
    public IEnumerable<string> Absent => absent.Select(subscriber => subscriber.Key).Concat(place.Later);

    /// <summary>
    /// Whether this set moves the subscriber's cursor: the subscriber runs and gets its kept events, or it is gone and needs none. The
    /// first set does that for the sets that have ended.
    /// </summary>
    public bool CanCatchUp(string subscriber) =>
        SubscriberNames.IsSet(subscriber)
            ? place.IsFirst && !place.Later.Contains(subscriber)
            : present.Contains(subscriber) || removed.Contains(subscriber) || RunsExplicit(subscriber);

    public bool IsKnown(string subscriber) => SubscriberNames.IsSet(subscriber) || CanCatchUp(subscriber) || absent.Contains(subscriber);

    /// <summary>Only Orleans knows the streams of explicit subscriptions, so these count for all streams.</summary>
    public bool Subscribes(string subscriber, StreamId stream) =>
        subscriber == place.Own || place.Later.Contains(subscriber) || RunsExplicit(subscriber) || SubscribesImplicitly(subscriber, stream);

    private bool RunsExplicit(string subscriber) =>
        SubscriberNames.IsExplicit(subscriber) && classes.Has(GrainType.Create(SubscriberNames.ClassOf(subscriber)));

    private bool SubscribesImplicitly(string subscriber, StreamId stream) =>
        stream.GetNamespace() is { } name
        && !string.IsNullOrWhiteSpace(name)
        && present[subscriber].Concat(absent[subscriber]).Any(predicate => predicate?.IsMatch(name) == true);
}

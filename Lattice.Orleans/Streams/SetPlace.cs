using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Streams;

/// <summary>
/// The place of this silo's set among those that read the queues, at one moment. The sets have their names as subscribers.
/// </summary>
internal sealed class SetPlace
{
    private readonly string[] _all;
    private readonly long _version;

    public SetPlace(StreamLayout layout, string cluster)
    {
        Own = SubscriberNames.OfSet(cluster);
        _all = layout.Clusters is [] ? [Own] : Array.ConvertAll(layout.Clusters, SubscriberNames.OfSet);
        _version = layout.Sets?.Version ?? 0;
        Earlier = [.. _all.TakeWhile(set => set != Own)];
        Later = [.. _all.Skip(Earlier.Length + 1)];
    }

    public string Own { get; }

    public string[] Earlier { get; }

    public string[] Later { get; }

    /// <summary>A set that is not listed reads nothing.</summary>
    public bool IsListed => Earlier.Length < _all.Length;

    /// <summary>The first set delivers to all grains whose classes it has, and writes the record <c>delivered</c>.</summary>
    public bool IsFirst => Earlier is [];

    public bool IsAlone => IsFirst && Later is [];

    /// <summary>Whether another layout lists no other set. It may lack this one, after a long pause.</summary>
    public bool IsAloneIn(StreamLayout layout) => Array.TrueForAll(layout.Clusters, cluster => SubscriberNames.OfSet(cluster) == Own);

    /// <summary>The version shows a set that has come and gone in between.</summary>
    public bool IsSameAs(SetPlace other) => _version == other._version && _all.SequenceEqual(other._all);
}

using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Client.Core.Applications;

/// <summary>The part of a <see cref="Layout"/> for one stream provider. docs/internals/layout.md has the steps of a change.</summary>
/// <param name="Plan">Where events are published.</param>
/// <param name="Subscribers">The classes with implicit subscriptions, also those whose silos are away.</param>
/// <param name="Strays">Further queues that are read, because events were found in them.</param>
/// <param name="Change">Set while publishers wait for another plan.</param>
/// <param name="Drain">Set while the events of the former plan are delivered.</param>
/// <param name="TokenOffset">Is added to all sequence tokens, so that those of a stream keep growing when it gets another queue.</param>
/// <param name="Sets">The sets of silos that read the queues; null until a silo has stored its own.</param>
internal sealed record StreamLayout(
    QueuePlan Plan,
    Subscriber[] Subscribers,
    int[] Strays,
    QueueChange? Change,
    QueueDrain? Drain,
    long TokenOffset = 0,
    SiloSets? Sets = null
)
{
    /// <inheritdoc cref="Layout.Unknown"/>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Unknown { get; set; }

    /// <summary>Number of the queues that are read, without the strays.</summary>
    [JsonIgnore]
    public int ReadQueues => Drain?.Queues ?? Plan.Queues;

    /// <inheritdoc cref="SiloSets.Clusters"/>
    [JsonIgnore]
    public string[] Clusters => Sets?.Clusters ?? [];

    /// <summary>Whether several sets of silos read the queues.</summary>
    [JsonIgnore]
    public bool IsShared => Clusters.Length > 1;

    public static StreamLayout Of(QueuePlan plan) => new(plan, Subscribers: [], Strays: [], Change: null, Drain: null);

    /// <summary>The owners of the queues then delete the kept events. A silo that has the class adds it again.</summary>
    public StreamLayout Forget(string subscriber) =>
        this with
        {
            Subscribers =
            [
                .. Subscribers.Where(known => known.Class != subscriber),
                new Subscriber(subscriber, Pattern: "", IsRemoved: true),
            ],
        };

    /// <summary>Returns the number of the last event of a queue that may be delivered now.</summary>
    public long LimitOf(int queue) =>
        Change is not null ? 0
        : Drain is null ? long.MaxValue
        : Drain.Ends.GetValueOrDefault(queue);
}

/// <param name="Clusters">The <c>ClusterId</c> of each set, oldest first. Each set gets an event after the one before it.</param>
/// <param name="Version">Version of the layout before the last change of the list; 0 for the first list.</param>
internal sealed record SiloSets(string[] Clusters, long Version);

/// <param name="Queues">Number of the queues.</param>
/// <param name="RelaysOutboxEvents">Whether the events of an outbox are first saved beside their state.</param>
internal sealed record QueuePlan(int Queues, bool RelaysOutboxEvents)
{
    public override string ToString() => $"{Queues} queues{(RelaysOutboxEvents ? " with relayed outbox events" : "")}";
}

/// <param name="Next">The plan that all silos want.</param>
/// <param name="Version">Version of the layout before the change. Silos acknowledge the change by it.</param>
internal sealed record QueueChange(QueuePlan Next, long Version);

/// <param name="Queues">Number of the queues of the former plan.</param>
/// <param name="Ends">For each queue that had undelivered events: the number of its last event of the former plan.</param>
/// <param name="Version">That of the change.</param>
internal sealed record QueueDrain(int Queues, IReadOnlyDictionary<int, long> Ends, long Version);

/// <summary>An implicit subscription.</summary>
/// <param name="Class">The grain type, or another of the <see cref="SubscriberNames"/>.</param>
/// <param name="Pattern">Selects the namespaces of its streams, in Orleans' form.</param>
/// <param name="IsRemoved">Whether an operator has said that the class will not return.</param>
internal sealed record Subscriber(string Class, string Pattern, bool IsRemoved = false)
{
    /// <summary>Stands for any class with the pattern. Version 0.5.0 has stored only the patterns.</summary>
    public static Subscriber OfAnyClass(string pattern) => new(SubscriberNames.OfAnyClass(pattern), pattern);

    /// <summary>The same subscription under a name of its own, for a class that has other patterns in another set of silos.</summary>
    public Subscriber AsVariant() => new(SubscriberNames.OfVariant(Class, Pattern), Pattern);
}

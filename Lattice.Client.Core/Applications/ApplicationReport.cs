namespace Lattice.Client.Core.Applications;

/// <summary>What the Orleans providers of one application do. Its JSON is documented in <c>docs/json-output.md</c>.</summary>
/// <param name="Reminders">Null while they are not counted yet.</param>
/// <param name="Warnings">What may cost data: findings of running silos about their classes, and events that no silo delivers.</param>
internal sealed record ApplicationReport(
    string Service,
    SiloReport[] Silos,
    StatesReport[] States,
    IndexReport[] Indexes,
    StreamsReport[] Streams,
    RemindersReport[]? Reminders,
    string[] Warnings
)
{
    /// <summary>Only the command has them, because the search reads the states.</summary>
    public LargeStateReport[]? LargestStates { get; init; }

    /// <summary>True if that search has ended before it had read all states.</summary>
    public bool? IsSearchPartial { get; init; }

    /// <summary>Leaves out the texts that may contain keys of grains or values.</summary>
    public ApplicationReport WithoutData() =>
        this with
        {
            Warnings = [.. Warnings.Select(_ => "")],
            Indexes = [.. Indexes.Select(index => index with { Obstacle = null })],
            Streams = [.. Streams.Select(streams => streams with { DeadLetters = [] })],
            Reminders = Reminders
                ?.GroupBy(kind => kind.Grain, (grain, same) => new RemindersReport(null, grain, same.Sum(kind => kind.Count)))
                .ToArray(),
        };
}

internal sealed record SiloReport(string Cluster, string Address, string Application);

/// <param name="Records">Null while they are not counted yet.</param>
/// <param name="Kind">See <see cref="StateGroup.Kind"/>. Only states have a storage.</param>
internal sealed record StatesReport(string Storage, string Name, string Grain, long? Records, string Kind = "state");

/// <param name="Bytes">Its size as it is stored.</param>
internal sealed record LargeStateReport(string Grain, string Name, long Bytes);

/// <param name="Phase">One of proposed, building, complete, suspended and dropped.</param>
/// <param name="States">Number of the states that its build has read.</param>
internal sealed record IndexReport(
    string Id,
    string Storage,
    string Type,
    string Name,
    bool Unique,
    string Phase,
    long States,
    string? Obstacle
)
{
    internal const string Complete = "complete";
}

/// <param name="Phase">One of stable, changing and draining.</param>
/// <param name="DeadLetters">The first ones of each queue.</param>
internal sealed record StreamsReport(
    string Provider,
    int QueueCount,
    bool RelaysOutboxEvents,
    string Phase,
    string[] Subscribers,
    QueueReport[] Queues,
    DeadLetterReport[] DeadLetters
);

/// <param name="Behind">The subscriber classes for which delivered events are kept.</param>
/// <param name="OldestEvent">When the first event that waits, or is kept, was published; null if there is none, or it has no time.</param>
internal sealed record QueueReport(int Number, long Length, long DeadLetters, string[] Behind, DateTimeOffset? OldestEvent);

/// <summary>Only the key is known of one that version 0.5.0 has stored.</summary>
internal sealed record DeadLetterReport(string Key, DateTimeOffset? At, string? Stream, string? Subscriber, string? Error);

/// <param name="Name">Null: reminders of any name.</param>
internal sealed record RemindersReport(string? Name, string Grain, long Count);

using Lattice.Orleans.Connections;
using Lattice.Orleans.Reminders;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;
using Lattice.Orleans.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Streams;

namespace Lattice.Orleans;

/// <summary>
/// Adds stream events and reminders to the next write or clear of a grain's state, so that all of them are stored or none. A grain gets it
/// in its constructor. They wait until a write succeeds; reading the state discards them.
/// </summary>
/// <typeparam name="TState">Type of the state. The grain has exactly one of this type, in a storage of Lattice.</typeparam>
public sealed class StateOutbox<TState>
{
    // Keeps a write below the 128 operations of a command.
    private const int MaxItems = 32;

    private readonly IGrainContext _grain;
    private readonly LatticeGrainStorageOptions _storage;

    /// <summary>Creates the outbox of an activation. Applications get it from the grain's services.</summary>
    public StateOutbox(IGrainContext grain)
    {
        ArgumentNullException.ThrowIfNull(grain);
        IServiceProvider services = (_grain = grain).ActivationServices;
        _storage =
            Array.FindAll(services.GetRequiredService<StateKind[]>(), kind =>
                kind.State == typeof(TState) && kind.Grain == grain.GrainId.Type
            )
                is [var only]
            && services.GetKeyedService<IGrainStorage>(only.Storage) is LatticeGrainStorage
                ? services.GetProviderOptions<LatticeGrainStorageOptions>(only.Storage)
                : throw new InvalidOperationException(
                    $"StateOutbox<{typeof(TState).Name}> needs a grain class that is not generic, and has exactly one state of "
                        + $"this type in a storage of AddLatticeGrainStorage. The grain {grain.GrainId} has not."
                );
        grain.SetComponent(Items);
    }

    private OutboxItems<TState> Items { get; } = [];

    /// <summary>Adds an event.</summary>
    /// <param name="stream">A stream of a provider from <c>AddLatticeStreams</c>.</param>
    /// <param name="item">The event. It is serialized now.</param>
    public void Publish<TEvent>(IAsyncStream<TEvent> stream, TEvent item)
    {
        ArgumentNullException.ThrowIfNull(stream);
        IServiceProvider services = _grain.ActivationServices;
        LatticeStreamAdapter adapter =
            services.GetKeyedService<IQueueAdapterFactory>(stream.ProviderName) as LatticeStreamAdapter
            ?? throw new ArgumentException($"The provider '{stream.ProviderName}' was not added with AddLatticeStreams.", nameof(stream));
        StreamQueueWriter writer = adapter.WriterOf(stream.StreamId);
        Dictionary<string, object>? context = RequestContextExtensions.Export(services.GetRequiredService<DeepCopier>());
        Add(new OutboxEvent(writer, adapter.Encode(stream.StreamId, [item], context)), writer.Options);
    }

    /// <summary>Adds a reminder of the grain, or replaces it. Needs <c>UseLatticeReminderService</c>.</summary>
    /// <param name="name">Name of the reminder.</param>
    /// <param name="dueTime">Time from now until its first tick.</param>
    /// <param name="period">Time between its ticks.</param>
    public void Remind(string name, TimeSpan dueTime, TimeSpan period)
    {
        IServiceProvider services = _grain.ActivationServices;
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(
            period,
            services.GetRequiredService<IOptions<ReminderOptions>>().Value.MinimumReminderPeriod
        );
        if (services.GetService<IReminderTable>() is not LatticeReminderTable table || _grain.GrainInstance is not (null or IRemindable))
        {
            throw new InvalidOperationException("A reminder in a write needs UseLatticeReminderService, and a grain that is IRemindable.");
        }

        DateTime now = (services.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow().UtcDateTime;
        var entry = new ReminderEntry
        {
            GrainId = _grain.GrainId,
            ReminderName = name,
            StartAt = now + dueTime,
            Period = period,
        };
        Items.RemoveAll(item => item is OutboxReminder other && other.Entry.ReminderName == name);
        Add(new OutboxReminder(entry, table.Put(entry)), table.Options);
    }

    private void Add(OutboxItem item, LatticeProviderOptions provider) =>
        Items.Add(
            !provider.SharesClusterWith(_storage)
                ? throw new InvalidOperationException(
                    "One commit needs one cluster. Give the storage, streams and reminders the same client."
                )
            : Items.Count == MaxItems
                ? throw new InvalidOperationException($"A write has at most {MaxItems} events and reminders. Write the state first.")
            : item
        );
}

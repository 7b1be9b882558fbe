using Lattice.Orleans.Classes;
using Lattice.Orleans.States;
using Lattice.Orleans.Storage;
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
/// <remarks>
/// If an item cannot be added, or a write with items is rejected for its content, the state cannot be written until it is read again.
/// A grain that ends its call without doing so is deactivated.
/// </remarks>
/// <typeparam name="TState">Type of the state. The grain has exactly one of this type, in a storage of Lattice.</typeparam>
public sealed class StateOutbox<TState>
{
    private readonly IGrainContext _grain;
    private readonly OutboxItems _items;

    /// <summary>Creates the outbox of an activation. Applications get it from the grain's services.</summary>
    public StateOutbox(IGrainContext grain)
    {
        ArgumentNullException.ThrowIfNull(grain);
        IServiceProvider services = (_grain = grain).ActivationServices;
        StateKind[] kinds = Array.FindAll(services.GetRequiredService<StateKind[]>(), kind =>
            kind.State == typeof(TState) && kind.Grain == grain.GrainId.Type
        );
        if (kinds is not [var only] || services.GetKeyedService<IGrainStorage>(only.Storage) is not LatticeGrainStorage)
        {
            throw new InvalidOperationException(
                $"StateOutbox<{typeof(TState).Name}> needs a grain class that is not generic, and has exactly one state of "
                    + $"this type in a storage of AddLatticeGrainStorage. The grain {grain.GrainId} has not."
            );
        }

        _items = GrainOutboxes.Open(grain, typeof(TState), only.Name);
    }

    /// <summary>Adds an event.</summary>
    /// <param name="stream">A stream of a provider from <c>AddLatticeStreams</c>.</param>
    /// <param name="item">The event. It is serialized now.</param>
    public void Publish<TEvent>(IAsyncStream<TEvent> stream, TEvent item) => AddOrReject(() => AddEvent(stream, item));

    /// <summary>Adds a reminder of the grain, or replaces it. Needs <c>UseLatticeReminderService</c>.</summary>
    /// <param name="name">Name of the reminder.</param>
    /// <param name="dueTime">Time from now until its first tick.</param>
    /// <param name="period">Time between its ticks.</param>
    public void Remind(string name, TimeSpan dueTime, TimeSpan period) => AddOrReject(() => _items.Add(ReminderOf(name, dueTime, period)));

    /// <summary>The grain may have changed its state already. That change must not be stored without the item.</summary>
    private void AddOrReject(Action add)
    {
        try
        {
            add();
        }
        catch (Exception e)
        {
            _items.Reject(e.Message);
            throw;
        }
    }

    private void AddEvent<TEvent>(IAsyncStream<TEvent> stream, TEvent item)
    {
        ArgumentNullException.ThrowIfNull(stream);
        Dictionary<string, object>? context = RequestContextExtensions.Export(_grain.ActivationServices.GetRequiredService<DeepCopier>());
        (ReadOnlyMemory<byte> value, IReadOnlyCollection<OwnClass> classes) = _items
            .StreamsOf(stream.ProviderName)
            .Encode(stream.StreamId, [item], context);
        _items.Add(new PublishedEvent(stream.ProviderName, stream.StreamId, value), classes);
    }

    private ReminderEntry ReminderOf(string name, TimeSpan dueTime, TimeSpan period)
    {
        IServiceProvider services = _grain.ActivationServices;
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(
            period,
            services.GetRequiredService<IOptions<ReminderOptions>>().Value.MinimumReminderPeriod
        );
        DateTime now = (services.GetService<TimeProvider>() ?? TimeProvider.System).GetUtcNow().UtcDateTime;
        return new ReminderEntry
        {
            GrainId = _grain.GrainId,
            ReminderName = name,
            StartAt = now + dueTime,
            Period = period,
        };
    }
}

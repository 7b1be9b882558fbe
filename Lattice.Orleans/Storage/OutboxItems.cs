using Lattice.Client;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Reminders;
using Lattice.Orleans.Streams;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>
/// The events and reminders that belong to the unsaved changes of one state. They are stored, kept and discarded together with those
/// changes. Only the grain's context uses this.
/// </summary>
/// <remarks>
/// Changes that can never be stored with their items are rejected as a whole. They cannot be taken out of the grain's state, so every
/// write fails until that is read again. Resetting the state instead would let a concurrent call succeed without its change.
/// </remarks>
internal sealed class OutboxItems(IGrainContext grain, Type state)
{
    // Leaves 32 of the 128 operations of a command for the state, its index entries and the ends of the queues.
    private const int MaxItems = 96;

    private readonly List<OutboxItem> _items = [];
    private Task _lastTurn = Task.CompletedTask;
    private bool _mayRepeatClear;

    /// <summary>A write has ended, or the items were discarded.</summary>
    public event Action? Settled;

    public Type State => state;

    public IReadOnlyList<OutboxItem> Waiting => _items;

    public bool IsWriting { get; private set; }

    /// <summary>Why the unsaved changes must not be stored; null if they may.</summary>
    public string? Rejection { get; private set; }

    public LatticeStreamAdapter StreamsOf(string provider) =>
        grain.ActivationServices.GetKeyedService<IQueueAdapterFactory>(provider) as LatticeStreamAdapter
        ?? throw new ArgumentException($"The provider '{provider}' was not added with AddLatticeStreams.", nameof(provider));

    public void Add(PublishedEvent published, IReadOnlyCollection<OwnClass> classes) =>
        Add(new OutboxEvent(published, StreamsOf(published.Provider)) { Classes = classes });

    /// <summary>Replaces a waiting reminder of the same name.</summary>
    public void Add(ReminderEntry reminder)
    {
        if (
            grain.ActivationServices.GetService<IReminderTable>() is not LatticeReminderTable table
            || grain.GrainInstance is not (null or IRemindable)
        )
        {
            throw new InvalidOperationException("A reminder in a write needs UseLatticeReminderService, and a grain that is IRemindable.");
        }

        _items.RemoveAll(item => item is OutboxReminder other && other.Entry.ReminderName == reminder.ReminderName);
        Add(new OutboxReminder(reminder, table.Put(reminder), table.Options));
    }

    public void Reject(string reason)
    {
        Rejection ??= reason;
        _mayRepeatClear = false;
    }

    /// <summary>Called when the grain's state is replaced. Returns whether there were items.</summary>
    public bool Discard()
    {
        bool hadItems = _items.Count > 0;
        _items.Clear();
        Rejection = null;
        Settled?.Invoke();
        return hadItems;
    }

    /// <summary>
    /// Runs a read, write or clear of the state after the earlier ones. Orleans 10.2 lets those of a reentrant grain overlap, and two
    /// writes would then take the same items.
    /// </summary>
    public async Task InTurnAsync(Func<Task> operation)
    {
        Task previous = _lastTurn;
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _lastTurn = turn.Task;
        try
        {
            await previous.ConfigureAwait(true);
            await operation().ConfigureAwait(true);
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Runs a write with the waiting items, and returns them.</summary>
    /// <param name="write">Has to serialize the state before its first await, so that the items are those of that state.</param>
    public async Task<OutboxItem[]> CommitAsync(Func<OutboxItem[], Task> write)
    {
        ThrowIfRejected();
        OutboxItem[] taken = [.. _items];
        IsWriting = true;
        try
        {
            await write(taken).ConfigureAwait(true);
            _items.RemoveAll(taken.Contains);
            return taken;
        }
        catch (Exception e) when (_items.Count > 0 && !MaySucceedLater(e))
        {
            Reject(e.Message);
            throw;
        }
        finally
        {
            IsWriting = false;
            Settled?.Invoke();
        }
    }

    /// <summary>
    /// Like <see cref="CommitAsync"/>, for a clear. One that fails leaves no trace in the grain's state, so the next write would store
    /// its items without it. Only another clear may take them.
    /// </summary>
    public async Task<OutboxItem[]> CommitClearAsync(Func<OutboxItem[], Task> clear)
    {
        if (_mayRepeatClear)
        {
            Rejection = null;
        }

        bool hasItems = _items.Count > 0;
        try
        {
            return await CommitAsync(clear).ConfigureAwait(true);
        }
        catch (Exception e) when (hasItems && Rejection is null)
        {
            Reject($"Clearing the state has failed. {e.Message}");
            _mayRepeatClear = true;
            throw;
        }
    }

    private static bool MaySucceedLater(Exception failure) =>
        failure is OperationCanceledException or (LatticeException and not UniqueIndexException and not LatticeRequestException);

    private void Add(OutboxItem item)
    {
        ThrowIfRejected();
        if (_items.Count == MaxItems)
        {
            throw new InvalidOperationException($"A write has at most {MaxItems} events and reminders. Write the state more often.");
        }

        _items.Add(item);
    }

    private void ThrowIfRejected()
    {
        if (Rejection is not null)
        {
            throw new InvalidOperationException(
                $"The state of the grain {grain.GrainId} has unsaved changes that were rejected with their events, so it is not written. "
                    + $"Read the state again, or repeat the call. The reason was: {Rejection}"
            );
        }
    }
}

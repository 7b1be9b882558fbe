namespace Lattice.Orleans.Storage;

/// <summary>A component of an activation that has outboxes. Its calls pass through here.</summary>
internal sealed class GrainOutboxes(IGrainContext grain)
{
    // Orleans joins the writes of concurrent calls. From this number of items on, further calls wait, so that their items fit one write.
    private const int CrowdedFrom = 32;

    // The running calls may wait for the new one, and write only afterwards.
    private static readonly TimeSpan LongestWaitForWrite = TimeSpan.FromSeconds(1);

    private readonly List<OutboxItems> _outboxes = [];
    private TaskCompletionSource? _changed;
    private int _runningCalls;

    private bool IsCrowded => _runningCalls > 0 && _outboxes.Exists(outbox => outbox is { Waiting.Count: >= CrowdedFrom, Rejection: null });

    /// <summary>Returns the outbox of an activation's state, and creates it on first use.</summary>
    public static OutboxItems Open(IGrainContext grain, Type state, string stateName)
    {
        GrainOutboxes outboxes = grain.GetComponent<GrainOutboxes>() ?? new GrainOutboxes(grain);
        grain.SetComponent(outboxes);
        return outboxes.Find(state) ?? outboxes.Create(state, stateName);
    }

    public OutboxItems? Find(Type state) => _outboxes.Find(outbox => outbox.State == state);

    public async Task InvokeAsync(IIncomingGrainCallContext call)
    {
        await WaitWhileCrowdedAsync().ConfigureAwait(true);
        _runningCalls++;
        try
        {
            await call.Invoke().ConfigureAwait(true);
        }
        finally
        {
            if (--_runningCalls == 0)
            {
                WakeWaitingCalls();
            }

            DeactivateIfRejected();
        }
    }

    private OutboxItems Create(Type state, string stateName)
    {
        var outbox = new OutboxItems(grain, state);
        outbox.Settled += WakeWaitingCalls;
        grain.ObservableLifecycle.AddMigrationParticipant(new OutboxMigration(outbox, stateName));
        _outboxes.Add(outbox);
        return outbox;
    }

    private async Task WaitWhileCrowdedAsync()
    {
        while (IsCrowded)
        {
            _changed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            Task changed = _changed.Task;
            await changed
                .WaitAsync(LongestWaitForWrite)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (!changed.IsCompleted && !_outboxes.Exists(outbox => outbox.IsWriting))
            {
                return;
            }
        }
    }

    private void WakeWaitingCalls()
    {
        _changed?.SetResult();
        _changed = null;
    }

    // The call has not read the state again. The next one gets a new activation, which does.
    private void DeactivateIfRejected()
    {
        if (_outboxes.Find(outbox => outbox.Rejection is not null) is { Rejection: { } reason })
        {
            grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationRequested, reason));
        }
    }
}

/// <summary>Passes the calls of activations that have an outbox through their <see cref="GrainOutboxes"/>.</summary>
internal sealed class OutboxCallFilter : IIncomingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context) =>
        context.TargetContext?.GetComponent<GrainOutboxes>() is { } outboxes ? outboxes.InvokeAsync(context) : context.Invoke();
}

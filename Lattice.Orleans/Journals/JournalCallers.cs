using System.Runtime.ExceptionServices;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.Journals;

/// <summary>
/// Passes a permanent failure of a journal to the calls that wait for it, since Orleans' adaptor has no way to do that. The failure ends
/// the activation: otherwise a later confirmation would succeed although events were dropped. Runs in the grain's context.
/// </summary>
internal sealed class JournalCallers(IGrainBase grain)
{
    private int _waiting;
    private ExceptionDispatchInfo? _failure;

    public bool HasFailed => _failure is not null;

    public void ThrowIfFailed() => _failure?.Throw();

    /// <summary>Waits for the journal's work, and throws the failure that has ended it.</summary>
    public async Task WaitAsync(Task work)
    {
        _waiting++;
        try
        {
            await work.ConfigureAwait(true);
        }
        finally
        {
            _waiting--;
        }

        ThrowIfFailed();
    }

    /// <inheritdoc cref="WaitAsync(Task)"/>
    public async Task<bool> WaitAsync(Task<bool> work)
    {
        await WaitAsync((Task)work).ConfigureAwait(true);
        return await work.ConfigureAwait(true);
    }

    /// <summary>Returns false if the attempt has to be repeated. Events are dropped only if a caller learns of it.</summary>
    public bool TryFail(Exception failure)
    {
        if (_waiting == 0 || !Failures.IsPermanent(failure))
        {
            return false;
        }

        _failure = ExceptionDispatchInfo.Capture(failure);

        // A timer fires only in an active grain. A deactivation during OnActivateAsync would replace the failure that its callers get.
        grain.RegisterGrainTimer(
            DeactivateAsync,
            new GrainTimerCreationOptions(TimeSpan.Zero, Timeout.InfiniteTimeSpan) { Interleave = true }
        );
        return true;
    }

    private Task DeactivateAsync()
    {
        grain.DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

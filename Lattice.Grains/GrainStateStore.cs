using Lattice.Node.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Lattice.Grains;

/// <summary>Persists the state of a grain in Orleans' grain storage.</summary>
internal sealed partial class GrainStateStore<TContent>(
    IGrainStorage? storage,
    GrainId owner,
    string name,
    string withoutIt,
    TimeProvider time,
    ILogger logger
) : IStateStore<TContent>
    where TContent : class, new()
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    // Keeps frequent status requests from querying an unavailable database.
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _turn = new(1);
    private GrainState<TContent> _stored = new(new TContent());
    private bool _isRead;
    private long _failedAt;

    /// <inheritdoc/>
    public string? Failure { get; private set; }

    /// <inheritdoc/>
    public bool MayHaveUnreadState => storage is not null && !_isRead;

    /// <inheritdoc/>
    public async Task<TContent?> ReadAsync()
    {
        await _turn.WaitAsync();
        try
        {
            // A separate object: a read that timed out may still complete later, and its result must be discarded.
            var read = new GrainState<TContent>(new TContent());
            if (_isRead || !await TryAsync(() => storage!.ReadStateAsync(name, owner, read)))
            {
                return null;
            }

            read.State ??= new TContent();
            (_stored, _isRead) = (read, true);
            return read.State;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public async Task<bool> WriteAsync(Func<TContent> content)
    {
        await _turn.WaitAsync();
        try
        {
            return _isRead
                && await TryAsync(async () =>
                {
                    _stored.State = content();
                    await storage!.WriteStateAsync(name, owner, _stored);
                });
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public void Invalidate() => (_isRead, _failedAt) = (false, 0);

    /// <inheritdoc/>
    public void Dispose() => _turn.Dispose();

    private async Task<bool> TryAsync(Func<Task> access)
    {
        if (storage is null)
        {
            Failure = "this cluster has no grain storage for it.";
            return false;
        }

        if (_failedAt != 0 && time.GetElapsedTime(_failedAt) < PauseAfterFailure)
        {
            return false;
        }

        try
        {
            await access().WaitAsync(Timeout, time);
            _failedAt = 0;
            Failure = null;
            return true;
        }
        catch (InconsistentStateException e)
        {
            // Another activation wrote concurrently. Read again before the next write.
            _isRead = false;
            Failure = $"another node wrote to it at the same time: {e.Message}";
            return false;
        }
        catch (Exception e)
        {
            // The grain works without the storage, whatever the error.
            if (Failure is null)
            {
                LogNotReachable(withoutIt, e.Message);
            }

            Failure = e.Message;
            _failedAt = time.GetTimestamp();
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{WithoutIt} {Reason}")]
    private partial void LogNotReachable(string withoutIt, string reason);
}

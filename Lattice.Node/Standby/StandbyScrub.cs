using Lattice.Core.Divergences;
using Lattice.Core.Replay;
using Lattice.Core.Storage;
using Lattice.Node.Hosting;

namespace Lattice.Node.Standby;

/// <summary>
/// Reads the stored rows of a standby again and again. The replay only compares the digests of what it changes. After an erasure, one round
/// a day also purges the files.
/// </summary>
internal sealed class StandbyScrub
{
    private readonly StandbyDevices _devices;
    private readonly BackgroundCheck _rounds;
    private FollowedState _state = null!;
    private bool _isHurried = true;
    private bool _hasErasure;
    private long? _purgedAt;

    public StandbyScrub(StandbyDevices devices, ArchivePolicy source)
    {
        _devices = devices;
        TimeSpan rest = devices.ScrubBytesPerSecond > 0 ? source.CleanupInterval : TimeSpan.MaxValue;
        _rounds = new BackgroundCheck(BeginRound, rest, source.Interval, devices.Time);
    }

    /// <summary>Whether all rows were read since the start of the node.</summary>
    public bool HasPassed { get; private set; }

    public bool IsRunning => _rounds.IsRunning;

    /// <summary>Whether the next round is due, and is not the first one since the start.</summary>
    public bool IsDueAgain => HasPassed && _rounds.IsDue;

    /// <summary>The load of a snapshot compares its rows with its digests.</summary>
    public void NoteLoaded() => HasPassed = true;

    /// <exception cref="DamagedRowsException">A round has found damage.</exception>
    public async Task ContinueAsync(FollowedState state, bool hasErasure)
    {
        (_state, _hasErasure) = (state, hasErasure);
        await _rounds.ContinueAsync();
        HasPassed |= _rounds is { HasResult: true, Finding: null };
    }

    /// <summary>Lets the next round begin at once, and run at full speed. The first one does that anyway.</summary>
    public async Task HurryAsync()
    {
        if (HasPassed)
        {
            await StopAsync();
            _isHurried = true;
        }
    }

    /// <summary>Call it before the state is closed.</summary>
    public Task StopAsync() => _rounds.StopAsync();

    private Task<string?> BeginRound(CancellationToken stop)
    {
        long bytesPerSecond = _isHurried || !HasPassed ? 0 : _devices.ScrubBytesPerSecond;
        bool purges =
            _hasErasure && bytesPerSecond > 0 && !(_purgedAt is { } at && _devices.Time.GetElapsedTime(at) < TimeSpan.FromDays(1));
        (_isHurried, _purgedAt) = (false, purges ? _devices.Time.GetTimestamp() : _purgedAt);
        var check = new RowCheck(_state);
        FollowedState? purged = purges ? _state : null;
        return Task.Run(() => Run(check, bytesPerSecond, purged, stop), CancellationToken.None);
    }

    /// <summary>Returns why the round has to be repeated; null if it has passed.</summary>
    private string? Run(RowCheck check, long bytesPerSecond, FollowedState? purged, CancellationToken stop)
    {
        try
        {
            // A purge waits until no check sees the deleted rows.
            using (check)
            {
                check.Run(bytesPerSecond, _devices.Time, stop);
            }

            purged?.Purge(stop);
            return null;
        }
        catch (IOException e)
        {
            return e.Message;
        }
        catch (Exception e) when (e is StateDivergenceException or StateEngineException)
        {
            throw new DamagedRowsException(e);
        }
    }
}

/// <summary>The stored rows of a standby do not have their checksums or digests.</summary>
internal sealed class DamagedRowsException(Exception cause) : Exception($"Its stored rows are damaged. {cause.Message}", cause);

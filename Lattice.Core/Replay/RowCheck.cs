using Lattice.Core.Divergences;
using Lattice.Core.Maintenance;
using Lattice.Core.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Replay;

/// <summary>One round of the scrub on a standby. It reads the rows as they were at its beginning, so the replay can go on.</summary>
public sealed class RowCheck : IDisposable
{
    private readonly GroupSnapshot[] _groups;

    /// <summary>Call it on the thread of the replay.</summary>
    public RowCheck(FollowedState state) => _groups = [.. state.States.Select(group => group.OpenSnapshot())];

    /// <summary>Blocks until all rows are read.</summary>
    /// <param name="bytesPerSecond">0: no limit.</param>
    /// <exception cref="StateDivergenceException">The rows do not have their checksums and digests.</exception>
    public void Run(long bytesPerSecond, TimeProvider time, CancellationToken stop)
    {
        var throttle = new ScrubThrottle(bytesPerSecond, time, stop);
        throttle.Begin(stateBytes: 0);
        foreach (GroupSnapshot group in _groups)
        {
            StateCheck.Run(group, DivergencePhase.Scrub, bytesPerSecond > 0 ? throttle.Read : _ => stop.ThrowIfCancellationRequested());
        }
    }

    public void Dispose() => Array.ForEach(_groups, group => group.Dispose());
}

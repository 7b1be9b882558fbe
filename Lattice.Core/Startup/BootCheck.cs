using System.Collections.Concurrent;
using Lattice.Core.Catalog;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Startup;

/// <summary>Checks the state of groups before they serve, as far as the time allows, and remembers the others for the scrub.</summary>
internal sealed class BootCheck(NodeCoreOptions options, NodeDevices devices)
{
    // The clock is read after each such amount. So a small state is always checked whole, even on a busy machine.
    private const long BytesPerLook = 4 << 20;

    private readonly ConcurrentDictionary<uint, bool> _unchecked = new();
    private TimeSpan _spent;
    private long _bytes;
    private bool _isOverdue;

    /// <summary>Whether the group had a state at the start that has not been compared with its digests since. Thread-safe.</summary>
    public bool IsUnchecked(uint group) => _unchecked.ContainsKey(group);

    /// <summary>The scrub has checked a group. Thread-safe.</summary>
    public void Checked(uint group) => _unchecked.TryRemove(group, out _);

    /// <exception cref="StateDivergenceException">The rows do not match the stored digests.</exception>
    public void Run(StateMachine state)
    {
        Checked(state.Group);
        if (options.Replica.Verify && !(options.CheckStateAtBoot && TryCheck(state)) && state.Applied.Index > GroupRecord.FirstEntry.Index)
        {
            _unchecked[state.Group] = true;
        }
    }

    private bool TryCheck(StateMachine state)
    {
        if (_isOverdue)
        {
            return false;
        }

        long began = devices.Time.GetTimestamp();
        using GroupSnapshot view = state.OpenSnapshot();
        try
        {
            StateCheck.Run(view, DivergencePhase.Boot, bytes => Count(bytes, began));
            _spent += devices.Time.GetElapsedTime(began);
            return true;
        }
        catch (TimeoutException) when (_isOverdue)
        {
            return false;
        }
    }

    private void Count(int bytes, long began)
    {
        _bytes += bytes;
        if (_bytes / BytesPerLook == (_bytes - bytes) / BytesPerLook)
        {
            return;
        }

        devices.Progress?.Invoke("checks its state", _bytes);
        _isOverdue = _spent + devices.Time.GetElapsedTime(began) > options.BootCheckTime;
        if (_isOverdue)
        {
            throw new TimeoutException("The time for the check at the start is over.");
        }
    }
}

using System.Globalization;
using Lattice.Core.Groups;
using Microsoft.Extensions.Logging;

namespace Lattice.Core.Monitoring;

/// <summary>
/// Logs changes of the disk space: once when it becomes scarce, once when writes are rejected, and once when they resume.
/// </summary>
internal sealed partial class DiskSpaceLog(DiskSpace space, ILogger logger)
{
    private const double ScarceFrom = 0.80;

    // The gap avoids repeated warnings when the usage varies slightly.
    private const double PlentyBelow = 0.78;

    private readonly Lock _gate = new();
    private bool _isScarce;
    private bool _isShort;

    /// <summary>Logs a change since the last call. Thread-safe, and cheap without a change.</summary>
    public void LogChanges()
    {
        if (!_gate.TryEnter())
        {
            return;
        }

        try
        {
            LogChanges(space.Latest);
        }
        finally
        {
            _gate.Exit();
        }
    }

    private void LogChanges(VolumeSpace space)
    {
        if (space.IsShort != _isShort)
        {
            _isShort = space.IsShort;
            if (_isShort)
            {
                LogShort(MiB(space.FreeBytes), space.Directory, MiB(space.ReserveBytes));
            }
            else
            {
                LogHasRoom(space.Directory, MiB(space.FreeBytes));
            }
        }

        if (!_isScarce && space.UsedRatio >= ScarceFrom)
        {
            _isScarce = true;
            LogScarce(
                space.Directory,
                space.UsedRatio.ToString("P0", CultureInfo.InvariantCulture),
                MiB(space.FreeBytes),
                MiB(space.ReserveBytes)
            );
        }
        else if (_isScarce && space.UsedRatio < PlentyBelow)
        {
            _isScarce = false;
        }
    }

    private static long MiB(long bytes) => bytes >> 20;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The volume of {Directory} is {Used} full, with {Free} MiB free. "
            + "Below {Reserve} MiB ([storage] reserve_mb) the node rejects writes. "
            + "To free space, run 'lattice admin compact-log', delete old snapshots, or enlarge the volume"
    )]
    private partial void LogScarce(string directory, string used, long free, long reserve);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "This node rejects writes: {Free} MiB are free on the volume of {Directory}, less than [storage] reserve_mb = {Reserve}. "
            + "Nodes with free space take over its groups. "
            + "Reads, deletes, 'lattice admin compact-log', 'lattice admin snapshot' and a shutdown still work. "
            + "Writes resume automatically when there is enough free space"
    )]
    private partial void LogShort(long free, string directory, long reserve);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The volume of {Directory} has {Free} MiB free again: this node accepts writes")]
    private partial void LogHasRoom(string directory, long free);
}

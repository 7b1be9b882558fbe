using Lattice.Core.Catalog;
using Lattice.Grains.Requests;

namespace Lattice.Node.Routing;

/// <summary>Reads and writes records of the system group without Orleans, for data that Orleans itself needs.</summary>
public interface ISystemRecords
{
    /// <summary>Reads a record with linearizable consistency.</summary>
    /// <returns>The record; null if no majority responded in time.</returns>
    Task<SystemValue?> ReadAsync(ReadOnlyMemory<byte> key, CancellationToken deadline);

    /// <summary>Reads a record from the local replica, which may be stale; null if there is no local replica.</summary>
    Task<SystemValue?> ReadHereAsync(ReadOnlyMemory<byte> key);

    /// <summary>Writes a record if it is unchanged since it was read.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="value">The new value; null to delete the record.</param>
    /// <param name="known">The record as read.</param>
    /// <param name="deadline">Timeout.</param>
    /// <returns>
    /// The result, which contains the new revision or reports a conflict; null if the outcome is unknown or no majority responded
    /// in time.
    /// </returns>
    Task<CommandResult?> WriteAsync(ReadOnlyMemory<byte> key, byte[]? value, SystemValue known, CancellationToken deadline);
}

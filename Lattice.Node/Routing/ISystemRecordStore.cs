using Lattice.Core.Catalog;

namespace Lattice.Node.Routing;

/// <summary>The records of the system group, for a host that has a node.</summary>
public interface ISystemRecordStore : ISystemRecords
{
    /// <summary>Reads a record with linearizable consistency.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="within">Timeout.</param>
    /// <returns>The record; null if the group has no majority.</returns>
    Task<SystemValue?> ReadAsync(string key, TimeSpan within);

    /// <summary>
    /// Writes a record if its revision is unchanged. Each write has a session of its own: it is repeated if the leader is lost, and
    /// an abandoned attempt that arrives late cannot create a record again that was deleted meanwhile.
    /// </summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="revision">The expected revision; 0 if the record must not exist.</param>
    /// <param name="value">The new value; null to delete the record.</param>
    /// <param name="within">Timeout for finding a leader, and again for the write.</param>
    Task<SystemWrite> WriteAsync(string key, ulong revision, byte[]? value, TimeSpan within);
}

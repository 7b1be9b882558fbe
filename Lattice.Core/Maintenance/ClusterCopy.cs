using System.IO.Hashing;
using System.Text;
using Lattice.Core.Snapshots;

namespace Lattice.Core.Maintenance;

/// <summary>A cluster of its own that is restored from the snapshot of another one.</summary>
/// <param name="Name">Name of the copy.</param>
/// <param name="Changes">The records of the data groups that the copy gets with another value, or not at all.</param>
public sealed record ClusterCopy(string Name, RecordChange Changes)
{
    /// <summary>Returns the id of a copy. It depends only on the arguments, so that all nodes of the copy agree on it.</summary>
    public static ulong IdOf(ulong source, string name) => (XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(name), (long)source) >> 1) | 1;
}

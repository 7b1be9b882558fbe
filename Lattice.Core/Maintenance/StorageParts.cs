using Lattice.Core.Groups;
using Lattice.Core.Storage;

namespace Lattice.Core.Maintenance;

/// <summary>The components that hold and check the files of a node.</summary>
internal sealed record StorageParts(NodeCore Core, SnapshotFileStore Snapshots, ScrubThread Scrub, IStateEngine Engine);

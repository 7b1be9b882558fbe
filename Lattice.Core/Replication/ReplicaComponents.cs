using Lattice.Core.Consensus;
using Lattice.Core.Log;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;

namespace Lattice.Core.Replication;

internal sealed record ReplicaComponents(
    uint Group,
    int Node,
    ulong Incarnation,
    RaftNode Raft,
    GroupLog Log,
    WriteAheadLog Wal,
    StateMachine State,
    BufferedStateEngine Engine,
    CausalTrace Trace,
    WriteTimings.Group? Timings,
    ByteBudget? WaitingWrites
);

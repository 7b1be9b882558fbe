using Lattice.Core.Startup;

namespace Lattice.Simulation.Breaks;

/// <summary>Persists without fsync: votes and entries are acknowledged before they are durable.</summary>
internal sealed class AcknowledgeBeforeSync : DeliberateBreak
{
    public override NodeCoreOptions Change(NodeCoreOptions options) => options with { Log = options.Log with { SyncOnWrite = false } };
}

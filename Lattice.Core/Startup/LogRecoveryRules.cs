using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Log;
using Lattice.Core.State;

namespace Lattice.Core.Startup;

/// <summary>
/// Reconciles the log and the state of a group after a restart. The state is durable up to an applied entry, and the log starts
/// at its compaction point. Normally the state's position is within the log, and the entries after it are applied again.
/// </summary>
internal static class LogRecoveryRules
{
    /// <summary>Adapts the log to the state.</summary>
    /// <exception cref="NodeStartException">Entries between state and log are missing.</exception>
    public static void Reconcile(uint group, string directory, GroupLog log, StateMachine state)
    {
        LogPosition applied = state.Applied;
        if (applied.Index < log.Compacted.Index)
        {
            throw new NodeStartException(
                $"Group {group} in {directory}: the state ends at entry {applied.Index}, "
                    + $"but the log begins after entry {log.Compacted.Index}. "
                    + "The entries in between are missing, because files in 'state' were deleted or replaced. "
                    + $"{Remedies.TakeDataFromOthers} Nothing was changed."
            );
        }

        if (applied.Index > log.LastIndex || log.Term(applied.Index) != applied.Term)
        {
            // The node crashed after the installation of a snapshot and before the reset of the log. Or the end of the log was
            // not synced (sync_on_write = false). Only committed entries are applied, so the state is correct, and the log can be
            // reset.
            log.Reset(applied);
        }
    }
}

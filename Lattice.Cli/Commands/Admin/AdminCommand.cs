using System.CommandLine;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin</c>: administration of a running cluster and of stopped nodes.</summary>
internal static class AdminCommand
{
    public static Command Create(Shell shell) =>
        new("admin", "Administers a cluster.")
        {
            TraceCommand.Create(shell),
            AnalyzeCommand.Create(shell),
            VerifyCommand.Create(shell),
            DrillCommand.Create(shell),
            ClearDivergenceCommand.Create(shell),
            AcknowledgeRebuildCommand.Create(shell),
            PromoteCommand.Create(shell),
            ResumeCommand.Create(shell),
            ExportAbandonedCommand.Create(shell),
            SnapshotCommand.Create(shell),
            CompactLogCommand.Create(shell),
            TransferLeadershipCommand.Create(shell),
            BalanceLeadersCommand.Create(shell),
            SplitCommand.Create(shell),
            MergeCommand.Create(shell),
            MoveGroupCommand.Create(shell),
            RebalanceCommand.Create(shell),
            BalancingCommands.Pause(shell),
            BalancingCommands.Resume(shell),
            RemoveNodeCommand.Create(shell),
            AddNodeCommand.Create(shell),
            FinalizeUpgradeCommand.Create(shell),
            MoveMembershipCommand.Create(shell),
            OperationsCommand.Create(shell),
            CancelCommand.Create(shell),
            AuditCommand.Create(shell),
            IncidentsCommand.Create(shell),
        };
}

using Lattice.Core.Consensus;
using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>
/// Texts about causes and their remedies. The steps follow the operations manual. No text names a key, because the texts also reach
/// the log, the incidents and the status page.
/// </summary>
internal static class RecommendedActions
{
    /// <summary>Component to assume if only the kind of check is known.</summary>
    public static DivergenceComponent UsualComponent(DivergenceKind kind) =>
        kind switch
        {
            DivergenceKind.RecordChecksum or DivergenceKind.StateFile => DivergenceComponent.StateStore,
            DivergenceKind.CacheChecksum or DivergenceKind.CacheDifference => DivergenceComponent.RecordCache,
            DivergenceKind.Effects or DivergenceKind.PeerDigest => DivergenceComponent.StateMachine,
            DivergenceKind.StoredDigest => DivergenceComponent.Digest,
            DivergenceKind.EntryChecksum or DivergenceKind.LogSegment => DivergenceComponent.Log,
            DivergenceKind.SnapshotFile => DivergenceComponent.Snapshot,
            _ => DivergenceComponent.Consensus,
        };

    public static string RootCause(DivergenceReport report, DivergenceClass cause, DivergenceComponent component) =>
        cause switch
        {
            DivergenceClass.MemoryCorruption => $"Main memory of node {report.Node} corrupted {What(report, component)}.",
            DivergenceClass.DiskCorruption => $"The disk of node {report.Node} does not return the data that was written: "
                + $"{What(report, component)} {Is(report, component)} damaged, missing or outdated.",
            DivergenceClass.CacheIncoherence =>
                $"The cached copy of {What(report, component)} on node {report.Node} differs from the stored data.",
            DivergenceClass.NondeterministicCommand =>
                $"Entry {report.Index} of group {report.Group} had a different effect on node {report.Node} than on the other replicas, "
                    + "though all executed the same command.",
            DivergenceClass.ProtocolViolation when HasLostEntries(report) =>
                $"Node {report.Node} and the leader of group {report.Group} have different histories. Either the cluster was restored "
                    + "or an election was forced without this node. Or another node has lost committed entries: it was rolled back "
                    + "to a snapshot of its machine or volume, or its disk ignores flushes.",
            DivergenceClass.ProtocolViolation => report.Detection.Rule is { } rule
                ? $"Consensus of group {report.Group} violated the invariant '{rule}', detected by node {report.Node}."
                : $"Consensus of group {report.Group} violated an invariant, detected by node {report.Node}.",
            DivergenceClass.Configuration =>
                $"The nodes run different versions or settings ({Differences(report)}), so the same log leads to different states.",
            DivergenceClass.SoftwareDefect => $"Lattice has a reproducible defect in {Where(component)}"
                + $"{(report.Index > 0 ? $", at entry {report.Index} of group {report.Group}" : "")}.",
            _ => $"The evidence does not show why node {report.Node} differs in group {report.Group}: {report.Detection.Message}",
        };

    public static string Fix(DivergenceReport report, DivergenceClass cause, DivergenceComponent component) =>
        cause switch
        {
            DivergenceClass.MemoryCorruption =>
                $"Take the machine of node {report.Node} out of service and test its memory (memtest86+, 'edac-util -v', "
                    + "the machine's event log). Replace faulty parts before the node returns. Use ECC memory.",
            DivergenceClass.DiskCorruption => $"Check the disk of node {report.Node} ('smartctl -a', 'dmesg', fsck), "
                + "and whether files in the data directory were modified. "
                + "Replace a disk with errors before the node returns.",
            DivergenceClass.CacheIncoherence =>
                $"The stored records are correct, so clearing the node loses no data. Test the memory of node {report.Node}. "
                    + "If it has no errors, keep the report and send it to the maintainers of Lattice. "
                    + "Until the cause is fixed, cache_size = 0 in [performance] disables the node's cache.",
            DivergenceClass.NondeterministicCommand =>
                "Keep the report and send it to the maintainers of Lattice: the effect of a command must only depend on the log. "
                    + "Do not send the reported command again until all nodes run a patched version.",
            DivergenceClass.ProtocolViolation when HasLostEntries(report) =>
                $"Keep a copy of the data directory of node {report.Node}: it may have the only copy of acknowledged writes. "
                    + "If there was no restore and no forced election, find the node that was rolled back. "
                    + "Then decide which history the cluster continues with.",
            DivergenceClass.ProtocolViolation => "Keep the reports and traces of all nodes, and send them to the maintainers of Lattice. "
                + "Check that no two processes run with the same node id, "
                + "and that no data directory was copied from one node to another.",
            DivergenceClass.Configuration => $"Install the same version and settings on all nodes ({Differences(report)}). "
                + "'lattice status --verbose' shows the version of each node.",
            DivergenceClass.SoftwareDefect when component == DivergenceComponent.ReferenceModel =>
                "Keep the report and send it to the maintainers of Lattice. The node has the same data as the majority; "
                    + "only the check is wrong. "
                    + "Install a patched version on all nodes before this one returns.",
            DivergenceClass.SoftwareDefect => "Keep the report and send it to the maintainers of Lattice: the defect is reproducible. "
                + "Install a patched version on all nodes before this one returns.",
            _ => $"Keep the report. Test memory and disk of node {report.Node}, compare versions and settings of all nodes, "
                + "and send the report to the maintainers of Lattice.",
        };

    /// <summary>Steps of the manual's section "State Divergence" for this node.</summary>
    public static IReadOnlyList<string> NextSteps(DivergenceReport report) =>
        report.Verdict == DivergenceVerdict.NoMajority
            ? StepsOfAll(report)
            :
            [
                $"Do not restart node {report.Node} yet. The other nodes continue without it.",
                $"Read divergence-report.json in its data directory. 'lattice admin analyze FILE' repeats this analysis with the keys, "
                    + "and 'lattice admin incidents' lists the incident.",
                "Apply the suggested fix.",
                $"Restore the node from a backup that predates the fault: 'lattice restore {report.Node} FILE'. "
                    + "Or, if 'lattice status' shows a quorum without it, rebuild it from the other nodes: "
                    + $"'lattice admin clear-divergence {report.Node} --yes'.",
                $"Start it: 'sudo systemctl start lattice@{report.Node}'.",
                $"Watch it until the cluster is Healthy: 'lattice status {report.Node} --verbose'. "
                    + $"Then verify its data: 'lattice admin verify {report.Node}'.",
                "Document the incident, with its cause and its fix.",
            ];

    private static bool HasLostEntries(DivergenceReport report) =>
        report.Detection.Rule is nameof(Invariant.CommittedEntryKept) or nameof(Invariant.LeaderCompleteness);

    /// <summary>Steps without a majority. No node has stopped, and none may be cleared, because the correct replica is unknown.</summary>
    private static IReadOnlyList<string> StepsOfAll(DivergenceReport report) =>
        [
            $"Do not restart or clear any node: no majority decides which state of group {report.Group} is correct. "
                + "This group serves no requests; the other groups continue.",
            $"Keep a copy of every node's data directory. Each contains a report, divergence/no-majority-group-{report.Group}.json.",
            "Compare the reports: 'lattice admin analyze FILE' repeats the analysis of a report.",
            "Apply the suggested fix.",
            "If the reports show which nodes are wrong, stop those nodes and move their data directories aside. "
                + "Otherwise stop all nodes and restore them from backups that predate the fault: 'lattice restore N FILE' for each. "
                + "This loses all later writes.",
            "Start the stopped nodes, and watch them until the cluster is Healthy: 'lattice status --verbose'.",
            "Document the incident, with its cause and its fix.",
        ];

    /// <summary>Version, build and limits of each node.</summary>
    private static string Differences(DivergenceReport report)
    {
        IEnumerable<string> nodes = report.Nodes.Select(n =>
            $"node {n.Node} has version {n.Version}, build {n.Build}, limits {n.LimitsHash ?? "unknown"}"
        );
        return report.Nodes.Count == 0 ? "details unknown" : string.Join("; ", nodes);
    }

    private static string What(DivergenceReport report, DivergenceComponent component) =>
        component switch
        {
            DivergenceComponent.Log when report.Detection.File is { } file => $"the log segment {file}",
            DivergenceComponent.Log => $"entry {report.Index} of the log of group {report.Group}",
            DivergenceComponent.Snapshot => $"the snapshot {report.Detection.File ?? $"of group {report.Group}"}",
            DivergenceComponent.Digest => $"the digests of group {report.Group}",
            DivergenceComponent.StateMachine when report.Keys.Count == 0 => $"the effect of entry {report.Index} of group {report.Group}",
            _ when report.Group is null => "a file of the state",
            _ when report.Keys.Count == 0 => $"the state of group {report.Group}",
            _ => $"{Records(report)} of group {report.Group}",
        };

    private static string Is(DivergenceReport report, DivergenceComponent component) =>
        component switch
        {
            DivergenceComponent.Digest => "are",
            DivergenceComponent.Log or DivergenceComponent.Snapshot => "is",
            _ => report.Keys.Count > 1 ? "are" : "is",
        };

    private static string Where(DivergenceComponent component) =>
        component switch
        {
            DivergenceComponent.RecordCache => "the record cache",
            DivergenceComponent.StateStore => "the state store",
            DivergenceComponent.StateMachine => "the state machine",
            DivergenceComponent.ReferenceModel => "the reference model",
            DivergenceComponent.Log => "the log",
            DivergenceComponent.Snapshot => "the snapshots",
            DivergenceComponent.Consensus => "consensus",
            DivergenceComponent.Digest => "the digests",
            _ => "its configuration",
        };

    private static string Records(DivergenceReport report) => report.Keys.Count == 1 ? "a record" : $"{report.Keys.Count} records";
}

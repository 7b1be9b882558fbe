using System.Globalization;
using Lattice.Core.Verification;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Verifiers;

/// <summary>Stored state of a verifier: the incidents of its group, oldest first.</summary>
public sealed class IncidentContent
{
    public List<Incident> Incidents { get; set; } = [];
}

/// <summary>
/// Maintains the incidents of a group. Opens an incident when a comparison or a halted node reports a difference between
/// replicas, and resolves it when a later comparison shows agreement. Single-threaded.
/// </summary>
internal sealed class IncidentRecorder(uint group)
{
    private const int Remembered = 100;
    private const string Rebuilt = "The node has rebuilt itself and agrees with the others. No operator has acknowledged that yet.";

    private readonly List<Incident> _incidents = [];

    /// <summary>All incidents, oldest first.</summary>
    public IReadOnlyList<Incident> Incidents => _incidents;

    /// <summary>Merges the stored incidents.</summary>
    public void Restore(IEnumerable<Incident> stored)
    {
        // A halt that was detected here before the storage was read has another id.
        _incidents.RemoveAll(known =>
            known.Kind == IncidentKind.Halt
            && known.ProcessStartedAt != default
            && stored.Any(s =>
                s.Kind == IncidentKind.Halt && s.ProcessStartedAt == known.ProcessStartedAt && s.Nodes.SequenceEqual(known.Nodes)
            )
        );
        _incidents.InsertRange(0, stored.Where(s => !_incidents.Exists(known => known.Id == s.Id)).ToList());
    }

    /// <summary>Updates the incidents from a comparison.</summary>
    /// <param name="round">The comparison.</param>
    /// <param name="now">Its time.</param>
    /// <param name="knowsHistory">Whether the stored incidents were read.</param>
    /// <returns>New and changed incidents.</returns>
    public IReadOnlyList<Incident> Take(VerifierRound round, DateTimeOffset now, bool knowsHistory = true)
    {
        Incident[] before = [.. _incidents];
        foreach (Incident halt in round.Samples.SelectMany(s => s.Halts).OrderBy(h => h.At))
        {
            // Nodes keep their notices, also of incidents that were resolved long ago. Only the storage would tell.
            if (knowsHistory || !IsBack(halt, round) || AwaitsAcknowledgement(halt, round))
            {
                TakeNotice(halt);
            }
        }

        OpenSeenHalts(round, now);
        OpenDifferences(round, now);
        for (int i = 0; i < _incidents.Count; i++)
        {
            if (_incidents[i].IsOpen && EndOf(_incidents[i], round) is { } outcome)
            {
                _incidents[i] = AwaitsAcknowledgement(_incidents[i], round)
                    ? _incidents[i] with
                    {
                        Outcome = Rebuilt,
                    }
                    : _incidents[i] with
                    {
                        ResolvedAt = now,
                        Outcome = outcome,
                    };
            }
        }

        List<Incident> changed = [.. _incidents.Where(i => !before.Contains(i))];
        while (_incidents.Count > Remembered)
        {
            // Open incidents are kept. There are at most as many as nodes.
            int oldest = _incidents.FindIndex(i => !i.IsOpen);
            _incidents.RemoveAt(oldest < 0 ? 0 : oldest);
        }

        return changed;
    }

    /// <summary>
    /// Processes the report of a halted node. The halt may be known from a comparison or from an earlier copy of the report.
    /// </summary>
    private void TakeNotice(Incident halt)
    {
        // An incident that a comparison opened in the same second has the same id, but no details of the report yet.
        if (_incidents.FindIndex(known => known.Id == halt.Id && known.Report.Length > 0) is >= 0 and var same)
        {
            // The notice of a cleared divergence has no start time, and tells where the report is now.
            _incidents[same] = halt.ProcessStartedAt == default ? _incidents[same] with { Report = halt.Report } : _incidents[same];
            return;
        }

        int node = halt.Nodes[0];
        int seen = _incidents.FindLastIndex(known =>
            known.Nodes.Contains(node) && (IsSameHalt(known, halt) || (known.IsOpen && known.Kind == IncidentKind.Difference))
        );
        if (seen >= 0)
        {
            _incidents[seen] = halt with { At = _incidents[seen].At, ResolvedAt = _incidents[seen].ResolvedAt };
        }
        else
        {
            _incidents.Add(halt);
        }
    }

    /// <summary>A process halts only once. A report without a process start time matches an open halt without a report.</summary>
    private static bool IsSameHalt(Incident known, Incident halt) =>
        known.Kind == IncidentKind.Halt
        && known.Report.Length == 0
        && (known.ProcessStartedAt == halt.ProcessStartedAt || (halt.ProcessStartedAt == default && known.IsOpen));

    private void OpenSeenHalts(VerifierRound round, DateTimeOffset now)
    {
        foreach (ReplicaSample halted in round.In(VerificationState.Diverged))
        {
            if (
                _incidents.Exists(known =>
                    known.Kind == IncidentKind.Halt
                    && known.Nodes.Contains(halted.Node)
                    && known.ProcessStartedAt == halted.ProcessStartedAt
                )
            )
            {
                continue;
            }

            _incidents.RemoveAll(known => known.IsOpen && known.Kind == IncidentKind.Difference && known.Nodes.Contains(halted.Node));
            _incidents.Add(
                New(
                    IncidentKind.Halt,
                    [halted.Node],
                    0,
                    now,
                    $"Node {halted.Node} detected that its replica of group {group} is wrong, and stops."
                ) with
                {
                    ProcessStartedAt = halted.ProcessStartedAt,
                }
            );
        }
    }

    private void OpenDifferences(VerifierRound round, DateTimeOffset now)
    {
        DigestVerdict verdict = round.Verdict;
        foreach (int wrong in verdict.Wrong)
        {
            if (
                !_incidents.Exists(known =>
                    known.IsOpen && known.Nodes.Contains(wrong) && known.Kind is IncidentKind.Halt or IncidentKind.Difference
                )
            )
            {
                _incidents.Add(
                    New(
                        IncidentKind.Difference,
                        [wrong],
                        verdict.Index,
                        now,
                        $"The state of node {wrong} after entry {verdict.Index} of group {group} "
                            + $"differs from the majority, nodes {string.Join(", ", verdict.Right)}."
                    )
                );
            }
        }

        IEnumerable<int> doubtful = round.In(VerificationState.NoMajority).Select(s => s.Node).Order();
        int[] undecided = [.. verdict.Agreement == DigestAgreement.NoMajority ? verdict.Right : doubtful];
        if (undecided.Length > 0 && !_incidents.Exists(known => known.IsOpen && known.Kind == IncidentKind.NoMajority))
        {
            _incidents.Add(
                New(
                    IncidentKind.NoMajority,
                    undecided,
                    verdict.Index,
                    now,
                    $"The replicas of group {group} differ and no majority agrees: the group serves neither reads nor writes."
                )
            );
        }
    }

    /// <summary>The halting process still responds for a while, for other groups and checks as if it were healthy.</summary>
    private static bool IsBack(Incident halt, VerifierRound round) =>
        round.Samples.Any(s => s.Node == halt.Nodes[0] && s.ProcessStartedAt != halt.ProcessStartedAt);

    private static bool AwaitsAcknowledgement(Incident incident, VerifierRound round) =>
        incident.Kind == IncidentKind.Halt && round.Samples.Any(s => s.Node == incident.Nodes[0] && s.AwaitsAcknowledgement);

    /// <summary>Returns how an incident was resolved; null if it is still open.</summary>
    private string? EndOf(Incident incident, VerifierRound round)
    {
        if (incident.Kind == IncidentKind.NoMajority)
        {
            return
                round.Verdict.Agreement == DigestAgreement.Agree
                && !round.In(VerificationState.NoMajority).Any()
                && !round.In(VerificationState.Arbitrating).Any()
                ? Text($"Nodes {string.Join(", ", round.Verdict.Right)} agree at entry {round.Verdict.Index}.")
                : null;
        }

        int node = incident.Nodes[0];
        if (group != 0 && !round.Members.IsEmpty && !round.Members.IsMember(node))
        {
            return "The node was removed from the group.";
        }

        if (round.Members.Removed.Contains(node))
        {
            return "The node was removed from the cluster.";
        }

        bool isBack = incident.Kind == IncidentKind.Difference || IsBack(incident, round);
        bool agrees = round.Verdict.Agreement is DigestAgreement.Agree or DigestAgreement.Differ && round.Verdict.Right.Contains(node);
        return isBack && agrees
            ? Text(
                $"{(incident.Kind == IncidentKind.Halt ? "The restarted" : "The")} node agrees with others at entry {round.Verdict.Index}."
            )
            : null;
    }

    private Incident New(IncidentKind kind, int[] nodes, ulong index, DateTimeOffset now, string message) =>
        new()
        {
            Id = string.Create(
                CultureInfo.InvariantCulture,
                $"{now:yyyyMMddTHHmmss}-{(kind == IncidentKind.NoMajority ? "undecided" : $"node{nodes[0]}")}-group{group}"
            ),
            At = now,
            Group = group,
            Kind = kind,
            Nodes = nodes,
            Index = index,
            Message = message,
        };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

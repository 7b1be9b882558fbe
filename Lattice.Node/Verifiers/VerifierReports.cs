using System.Collections.Concurrent;
using Lattice.Core.Telemetry;

namespace Lattice.Node.Verifiers;

/// <summary>Latest verifier reports of the groups that this node leads. Thread-safe.</summary>
internal sealed class VerifierReports
{
    private readonly ConcurrentDictionary<uint, (VerifierReport Report, long HeardAt)> _latest = new();
    private readonly TimeProvider _time;

    public VerifierReports(LatticeMeter meter, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(meter);
        _time = time;
        meter.CreateObservableGauge(
            "lattice_incidents_open",
            () => Current().Sum(r => r.OpenIncidents.Count),
            "{incident}",
            "Open incidents of the groups that this node leads: replicas that differ, and nodes that halted and are not back."
        );
        meter.CreateObservableGauge(
            "lattice_verifier_agreed_age_seconds",
            () => Current().Select(r => r.AgreedAgeSeconds ?? 0).DefaultIfEmpty().Max(),
            "s",
            "Time since the verifier last saw all replicas agree. Maximum over the groups that this node leads; "
                + "0 if it leads none, or before the first comparison."
        );
    }

    /// <summary>Returns the reports with their current age, in order of group.</summary>
    public IReadOnlyList<VerifierReport> Current() =>
        [.. _latest.Values.Select(heard => Aged(heard.Report, _time.GetElapsedTime(heard.HeardAt).TotalSeconds)).OrderBy(r => r.Group)];

    internal void Update(VerifierReport report) => _latest[report.Group] = (report, _time.GetTimestamp());

    /// <summary>Sets <see cref="VerifierReport.IsIdle"/> of a group's report.</summary>
    internal void SetIdle(uint group, bool isIdle)
    {
        if (_latest.TryGetValue(group, out (VerifierReport Report, long HeardAt) known) && known.Report.IsIdle != isIdle)
        {
            _latest.TryUpdate(group, (known.Report with { IsIdle = isIdle }, known.HeardAt), known);
        }
    }

    /// <summary>Removes the report of a group that another node leads now, or that has moved away.</summary>
    internal void Forget(uint group) => _latest.TryRemove(group, out _);

    private static VerifierReport Aged(VerifierReport report, double seconds) =>
        report with
        {
            AgeSeconds = report.AgeSeconds + seconds,
            AgreedAgeSeconds = report.AgreedAgeSeconds + seconds,
        };
}

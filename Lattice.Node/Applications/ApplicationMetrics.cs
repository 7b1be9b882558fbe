using System.Diagnostics.Metrics;
using Lattice.Client.Core.Applications;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Applications;

/// <summary>
/// The metrics of the Orleans applications. They describe the whole cluster, so only the leader of the system group has them. A scrape
/// gets the last reading, and starts the next one.
/// </summary>
internal sealed class ApplicationMetrics(NodeInfo node, ReplicaHost host, ApplicationWatch watch, LatticeMeter meter, TimeProvider time)
    : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (node.Settings.ShowsTokens)
        {
            AddGauges();
            AddGaugesOfMirrors();
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        watch.Dispose();
        return Task.CompletedTask;
    }

    private static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);

    private void AddGauges()
    {
        Add("lattice_orleans_silos", "{silo}", "Running silos of the application.", report => [(report.Silos.Length, [])]);
        Add(
            "lattice_orleans_warnings",
            "{warning}",
            "Warnings about classes that may lose data, and about events that no silo delivers.",
            report => [(report.Warnings.Length, [])]
        );
        Add("lattice_orleans_states", "{record}", "Stored states of one name and grain type.", report =>
            from states in report.States.DistinctBy(states => (states.Name, states.Grain))
            where states.Records is not null
            select ((double)states.Records!, new[] { Label("state", states.Name), Label("grain_type", states.Grain) })
        );
        Add("lattice_orleans_reminders", "{reminder}", "Stored reminders.", report =>
            report.Reminders is { } kinds ? [(kinds.Sum(kind => kind.Count), [])] : []
        );
        Add("lattice_orleans_index_complete", unit: null, "1: the index answers lookups.", report =>
            from index in report.Indexes
            group index by $"{index.Storage}/{index.Type}/{index.Name}" into same
            select (same.Any(index => index.Phase == IndexReport.Complete) ? 1.0 : 0, new[] { Label("index", same.Key) })
        );
        AddOfQueues("lattice_orleans_waiting_events", "{event}", "Events that are not delivered yet.", queues => queues.Sum(q => q.Length));
        AddOfQueues("lattice_orleans_dead_letters", "{event}", "Events whose delivery has failed.", queues =>
            queues.Sum(q => q.DeadLetters)
        );
        AddOfQueues(
            "lattice_orleans_oldest_event_age_seconds",
            "s",
            "Age of the oldest event that waits, or is kept for an absent subscriber.",
            queues => Math.Max(0, (time.GetUtcNow() - queues.Min(queue => queue.OldestEvent))?.TotalSeconds ?? 0)
        );
    }

    private void AddGaugesOfMirrors()
    {
        AddOfMirrors("lattice_mirror_lag_seconds", "s", "Age of the moment up to which a mirror is complete.", mirror => mirror.LagSeconds);
        AddOfMirrors("lattice_mirror_match_age_seconds", "s", "Age of the last comparison of a mirror that found no difference.", mirror =>
            mirror.MatchSeconds
        );
        AddOfMirrors("lattice_mirror_differences", "{row}", "Rows that the last comparison has repaired.", mirror => mirror.Differences);
        AddOfMirrors("lattice_mirror_rows_as_bytes", "{row}", "Rows whose value jsonb cannot hold.", mirror => mirror.KeptAsBytes);
    }

    private void AddOfMirrors(string name, string unit, string description, Func<MirrorHeartbeat, double?> measure) =>
        meter.CreateObservableGauge(
            name,
            () =>
                from mirror in View()?.Mirrors ?? []
                let value = measure(mirror)
                where value is not null
                select new Measurement<double>(value.Value, Label("mirror", mirror.Name)),
            unit,
            description
        );

    private void AddOfQueues(string name, string unit, string description, Func<QueueReport[], double> value) =>
        Add(name, unit, description, report =>
            report.Streams.Select(streams => (value(streams.Queues), new[] { Label("provider", streams.Provider) }))
        );

    private void Add(
        string name,
        string? unit,
        string description,
        Func<ApplicationReport, IEnumerable<(double Value, KeyValuePair<string, object?>[] Labels)>> measure
    ) =>
        meter.CreateObservableGauge(
            name,
            () =>
                from report in View()?.Applications ?? []
                from found in measure(report)
                select new Measurement<double>(
                    found.Value,
                    (KeyValuePair<string, object?>[])[Label("service_id", report.Service), .. found.Labels]
                ),
            unit,
            description
        );

    private ApplicationsView? View()
    {
        if (!host.Catalog.IsBootstrapped || host.StatusOf(SystemCatalog.Group)?.Role != RaftRole.Leader)
        {
            return null;
        }

        _ = watch.RefreshAsync();
        return watch.Latest;
    }
}

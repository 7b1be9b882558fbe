using System.Diagnostics.Metrics;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Usage;

/// <summary>Keeps the figures current against which quotas are checked, and publishes them as metrics.</summary>
internal sealed class UsageTracker(
    NodeInfo node,
    LocalUsage local,
    ClusterUsage cluster,
    INodeCredentials credentials,
    LatticeMeter meter,
    TimeProvider time
) : BackgroundService
{
    // Further tokens share the label "(other)", which is no valid name.
    private const int MaxLabels = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IntervalWithoutQuotas = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PeerInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan ReplicaTimeout = TimeSpan.FromSeconds(10);

    private readonly HashSet<string> _labels = new(StringComparer.Ordinal);
    private volatile Dictionary<int, TokenUsageReport?> _ofPeers = [];
    private volatile TokenUsageReport _latest = new([], IsComplete: false);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (credentials.Tokens is null)
        {
            return;
        }

        if (node.Settings.ShowsTokens)
        {
            AddMetrics();
        }

        Task[] loops =
        [
            Repeat.WithPausesAsync(CountAsync, time, stoppingToken),
            Repeat.WithPausesAsync(AskPeersAsync, time, stoppingToken),
            Repeat.WithPausesAsync(Sum, time, stoppingToken),
        ];
        await await Task.WhenAny(loops).ConfigureAwait(false);
    }

    private async Task<TimeSpan> CountAsync(CancellationToken stop)
    {
        using var timeout = new CancellationTokenSource(ReplicaTimeout, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop, timeout.Token);
        try
        {
            return await local.CountAsync(deadline.Token).ConfigureAwait(false) ? IntervalWithoutQuotas / 2 : PagePause;
        }
        catch (OperationCanceledException)
        {
            // A replica has stopped, or a rebuild has replaced it.
            return Interval;
        }
    }

    private Task<TimeSpan> Sum(CancellationToken _)
    {
        _latest = ClusterUsage.Sum([cluster.MeasureLocal(), .. _ofPeers.Values]);
        foreach (ApplicationUsage usage in _latest.Applications)
        {
            local.MeterOf(usage.Name).Bytes = usage.Bytes ?? 0;
        }

        return Task.FromResult(_latest.Applications.Any(usage => usage.QuotaBytes is not null) ? Interval : IntervalWithoutQuotas);
    }

    private async Task<TimeSpan> AskPeersAsync(CancellationToken _)
    {
        IReadOnlyList<ApplicationUsage> known = _latest.Applications;
        if (
            !known.Any(usage => usage.QuotaRequests is not null)
            && !(known.Any(usage => usage.Bytes is not null) && cluster.HasRemoteGroups)
        )
        {
            _ofPeers = [];
            return PeerInterval;
        }

        Dictionary<int, TokenUsageReport?> answers = await cluster.AskPeersAsync().ConfigureAwait(false);
        foreach ((int peer, TokenUsageReport? answer) in answers.ToArray())
        {
            TokenUsageReport? former = _ofPeers.GetValueOrDefault(peer);
            answers[peer] = answer ?? (former is null ? null : former with { IsComplete = false });
            foreach ((ApplicationUsage now, ApplicationUsage before) in Pair(answer, former))
            {
                if (now.QuotaRequests is { } quota)
                {
                    local.MeterOf(now.Name).Charge(now.Requests - before.Requests, quota);
                }
            }
        }

        _ofPeers = answers;
        return PeerInterval;
    }

    private static IEnumerable<(ApplicationUsage, ApplicationUsage)> Pair(TokenUsageReport? now, TokenUsageReport? before) =>
        (now?.Applications ?? []).Join(before?.Applications ?? [], usage => usage.Name, usage => usage.Name, (a, b) => (a, b));

    private void AddMetrics()
    {
        meter.CreateObservableGauge(
            "lattice_application_records",
            () => Measure(usage => usage.Records),
            "{record}",
            "Records of the cluster under the prefixes that the token may write."
        );
        meter.CreateObservableGauge(
            "lattice_application_size_bytes",
            () => Measure(usage => usage.Bytes),
            "By",
            "Size of the keys and values of these records."
        );
        meter.CreateObservableGauge(
            "lattice_application_etcd_size_bytes",
            () => Measure(usage => usage.EtcdBytes),
            "By",
            "Size of the token's etcd keys, their history and its etcd leases."
        );
        meter.CreateObservableGauge(
            "lattice_application_quota_bytes",
            () => Measure(usage => usage.QuotaBytes),
            "By",
            "The token's quota of bytes."
        );
        meter.CreateObservableCounter(
            "lattice_application_requests_total",
            () => Measure(usage => local.MeterOf(usage.Name).Requests),
            description: "Reads and writes that this node has accepted for the token."
        );
        meter.CreateObservableCounter(
            "lattice_application_rejected_total",
            () => Measure(usage => local.MeterOf(usage.Name).Rejected),
            description: "Reads and writes that this node has rejected because of the token's quotas."
        );
    }

    private Measurement<long>[] Measure(Func<ApplicationUsage, long?> valueOf)
    {
        lock (_labels)
        {
            return
            [
                .. from usage in _latest.Applications
                let value = valueOf(usage)
                where value is not null
                group value.Value by LabelOf(usage.Name) into values
                select new Measurement<long>(values.Sum(), KeyValuePair.Create<string, object?>("token", values.Key)),
            ];
        }
    }

    // A token keeps its label, so that a counter never moves to another one.
    private string LabelOf(string token) =>
        _labels.Contains(token) || (_labels.Count < MaxLabels && _labels.Add(token)) ? token : "(other)";
}

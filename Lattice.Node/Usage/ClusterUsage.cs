using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Usage;

/// <summary>Adds up the usage over all nodes, so that each group counts once.</summary>
internal sealed class ClusterUsage(NodeInfo self, ReplicaHost host, LocalUsage local, PeerDirectory peers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether this node lacks some groups.</summary>
    public bool HasRemoteGroups => Groups.Any(group => !host.Placement.IsLocal(group));

    private IEnumerable<uint> Groups => Enumerable.Range(1, host.Catalog.Groups.Length).Select(group => (uint)group);

    public async Task<TokenUsageReport> GetAsync() => Sum([MeasureLocal(), .. (await AskPeersAsync().ConfigureAwait(false)).Values]);

    public TokenUsageReport MeasureLocal() =>
        local.Measure([.. Groups.Where(host.Placement.IsLocal)]) is var report && host.Catalog.IsBootstrapped
            ? report
            : report with
            {
                IsComplete = false,
            };

    /// <summary>Returns the part of each other node; null if it did not answer. Node 0 stands for groups without a running node.</summary>
    public async Task<Dictionary<int, TokenUsageReport?>> AskPeersAsync()
    {
        SystemCatalog catalog = host.Catalog;
        int[] others = [.. peers.Known.Select(peer => peer.Node).Where(node => node != self.Node).Distinct()];
        ILookup<int, uint> groups = Groups
            .Where(group => !host.Placement.IsLocal(group))
            .ToLookup(group => (catalog.NodesOf(group) is { IsEmpty: false } nodes ? nodes.Intersect(others) : others).FirstOrDefault());
        int[] asked = [.. others.Union(groups.Select(ofNode => ofNode.Key))];
        TokenUsageReport?[] answers = await Task.WhenAll(
                asked.Select(node => peers.AskOperatorAsync(node, peer => peer.Usage([.. groups[node]]), Timeout))
            )
            .ConfigureAwait(false);
        return asked.Zip(answers).ToDictionary();
    }

    /// <summary>The first report determines the tokens.</summary>
    public static TokenUsageReport Sum(IReadOnlyList<TokenUsageReport?> parts)
    {
        ILookup<string, ApplicationUsage> byName = parts.SelectMany(part => part?.Applications ?? []).ToLookup(usage => usage.Name);
        return new TokenUsageReport(
            [
                .. parts[0]!.Applications.Select(own =>
                    own with
                    {
                        Records = own.Records is null ? null : byName[own.Name].Sum(usage => usage.Records),
                        Bytes = own.Bytes is null ? null : byName[own.Name].Sum(usage => usage.Bytes),
                        EtcdBytes = byName[own.Name].Max(usage => usage.EtcdBytes),
                        Requests = byName[own.Name].Sum(usage => usage.Requests),
                        RequestsPerSecond = Math.Round(byName[own.Name].Sum(usage => usage.RequestsPerSecond), 1),
                        Rejected = byName[own.Name].Sum(usage => usage.Rejected),
                    }
                ),
            ],
            parts.All(part => part is { IsComplete: true })
        );
    }
}

using System.Collections.Concurrent;
using Lattice.Core.Hosting;
using Lattice.Core.State;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Protocol.Requests;

namespace Lattice.Node.Usage;

/// <summary>The requests that this node has served for each token, and the tokens' records in its replicas. Thread-safe.</summary>
internal sealed class LocalUsage(ReplicaHost host, INodeCredentials credentials, IEtcdHost etcd, TimeProvider time)
{
    private static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    private readonly ConcurrentDictionary<string, TokenMeter> _meters = new(StringComparer.Ordinal);
    private (IReadOnlyCollection<TokenRecord>? Tokens, byte[][] Prefixes) _counted = (null, []);

    /// <summary>The valid tokens in the order of their names, one for each.</summary>
    public IEnumerable<TokenRecord> Tokens =>
        (credentials.Tokens ?? [])
            .Where(token => token.RefusalAt(time.GetUtcNow()) is null)
            .DistinctBy(token => token.Name)
            .OrderBy(token => token.Name, StringComparer.Ordinal);

    public TokenMeter MeterOf(string token) => _meters.GetOrAdd(token, static (_, time) => new TokenMeter(time), time);

    /// <summary>Returns the requests of this node, and the records of some of its groups.</summary>
    public TokenUsageReport Measure(IReadOnlyCollection<uint> groups)
    {
        var applications = new List<ApplicationUsage>();
        bool isComplete = true;
        foreach (TokenRecord token in Tokens)
        {
            IReadOnlyList<byte[]> prefixes = Permissions.Of(token).Counted;
            var sum = new RecordCount(0, 0, IsComplete: true);
            foreach (byte[] prefix in prefixes)
            {
                foreach (uint group in groups)
                {
                    RecordCount count = host.Placement.CountOf(group, prefix);
                    sum = sum.Add(SystemKeys.IsSystem(prefix) ? count with { Records = 0 } : count);
                }
            }

            isComplete &= sum.IsComplete;
            TokenMeter meter = MeterOf(token.Name);
            applications.Add(
                new ApplicationUsage(token.Name)
                {
                    Records = prefixes.Count > 0 ? sum.Records : null,
                    Bytes = prefixes.Count > 0 ? sum.Bytes : null,
                    EtcdBytes = etcd.BytesOf(token),
                    QuotaBytes = token.QuotaBytes,
                    Requests = meter.Requests,
                    RequestsPerSecond = meter.MeasureRate(),
                    QuotaRequests = token.QuotaRequests,
                    Rejected = meter.Rejected,
                }
            );
        }

        return new TokenUsageReport(applications, isComplete);
    }

    /// <summary>Lets the replicas count a page of the tokens' prefixes. Only one caller at a time.</summary>
    /// <returns>Whether all were counted already.</returns>
    public Task<bool> CountAsync(CancellationToken cancellation)
    {
        if (credentials.Tokens is { } tokens && !ReferenceEquals(tokens, _counted.Tokens))
        {
            IEnumerable<byte[]> prefixes = Tokens.SelectMany(token => Permissions.Of(token).Counted);
            _counted = (tokens, [.. new SortedSet<byte[]>(prefixes, KeyOrder)]);
            foreach (string name in _meters.Keys.Except(Tokens.Select(token => token.Name)))
            {
                _meters.TryRemove(name, out _);
            }
        }

        return host.Placement.CountAsync(_counted.Prefixes, cancellation);
    }
}

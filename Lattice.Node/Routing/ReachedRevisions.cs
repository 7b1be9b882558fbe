using Lattice.Core.Hosting;
using Lattice.Grains.Requests;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Routing;

/// <summary>
/// Checks the revisions that clients name. A transaction raises each of its groups to the highest revision among them, and only its client
/// knows that one. A client that invented it could use up the revisions of a group. Thread-safe.
/// </summary>
internal sealed class ReachedRevisions(ReplicaHost host, LeaderRouter leaders, TimeProvider time)
{
    // The groups are asked once for this many writes. To reach the end in such steps, a client would need decades.
    private const ulong Margin = 1UL << 24;

    // Groups get further than this almost only by a recovery.
    private const ulong FirstLimit = 1UL << 40;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(500);

    // Every result has the group's revision, also a rejection of this key.
    private static readonly byte[] Probe = WriteBatch.Encode([new Command([], [Operation.Get("revision"u8.ToArray())])]);

    private readonly Lock _gate = new();
    private ulong _limit = FirstLimit;

    public bool IsKnownToBeReached(ulong revision) => revision <= Volatile.Read(ref _limit);

    /// <summary>Asks the groups. Returns null as soon as one is near the revision, and otherwise the rejection of its batch.</summary>
    public async Task<ShardReply?> CheckAsync(ulong revision)
    {
        List<Task<ShardReply>> probes = [.. host.Catalog.Groups.Select(group => ProbeAsync(group.Id))];
        ShardReply? failure = null;
        while (probes.Count > 0 && !IsKnownToBeReached(revision))
        {
            Task<ShardReply> answered = await Task.WhenAny(probes).ConfigureAwait(false);
            probes.Remove(answered);
            ShardReply reply = await answered.ConfigureAwait(false);
            failure = reply.Status == ShardStatus.Ok ? failure : reply;
        }

        if (IsKnownToBeReached(revision))
        {
            return null;
        }

        return failure is null && host.Catalog.IsBootstrapped
            ? new ShardReply
            {
                Status = ShardStatus.Malformed,
                Message = $"A transaction commits with the revision {revision}, which no group has reached. Nothing was done.",
            }
            : new ShardReply
            {
                Status = ShardStatus.Unavailable,
                Message = "This node does not reach all groups of the transaction. Nothing was done. Check 'lattice status'.",
            };
    }

    private async Task<ShardReply> ProbeAsync(uint group)
    {
        ShardReply reply = await leaders.WriteAsync(group, Probe, new RetryTimer(time, ProbeTimeout)).ConfigureAwait(false);
        if (reply.Status == ShardStatus.Ok)
        {
            ulong reached = WriteBatch.DecodeResults(reply.Payload)[0].Revision;
            lock (_gate)
            {
                _limit = Math.Max(_limit, reached + Margin);
            }
        }

        return reply;
    }
}

using Lattice.Core.Hosting;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Verifiers;

internal sealed class SampleSource(ReplicaHost host, HaltNotices halts, RebuildNotice rebuild)
{
    /// <summary>Returns the status of the local replica; null if this node has no such group.</summary>
    public async Task<ReplicaSample?> GetAsync(uint group, ulong index) =>
        await host.Evidence.SampleAsync(group, index).ConfigureAwait(false) is { } sample
            ? ReplicaSamples.Of(sample, host.OpenedAt, halts.Of(group)) with
            {
                AwaitsAcknowledgement = rebuild.Pending is not null,
            }
            : null;
}

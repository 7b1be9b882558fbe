using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Reports;
using Lattice.Core.State;

namespace Lattice.Core.Investigation;

/// <summary>Answers the investigation of a node that has diverged, while the groups go on working. An empty answer means none.</summary>
public sealed class EvidenceAnswers(ReplicaHost host, TimeProvider time)
{
    // The other node is about to stop, and waits no longer.
    private static readonly TimeSpan ComparisonTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Answers <see cref="EvidenceQuestion.Writes"/>, if the replica still remembers them.</summary>
    public async Task<ReadOnlyMemory<byte>> FindWritesAsync(ReadOnlyMemory<byte> request) =>
        await host.Evidence.FindWritesAsync(EvidenceCodec.DecodeRecentWritesRequest(request)).ConfigureAwait(false) is { } writes
            ? EvidenceCodec.Encode(writes)
            : default(ReadOnlyMemory<byte>);

    /// <summary>Answers <see cref="EvidenceQuestion.Records"/>, if the node has the group and it is not too large.</summary>
    public async Task<ReadOnlyMemory<byte>> CompareAsync(ReadOnlyMemory<byte> request)
    {
        BucketRequest buckets = EvidenceCodec.DecodeBucketRequest(request);

        // Leaves the caller's scheduler, on which the other calls of nodes are answered.
        using GroupSnapshot? view = await host.Evidence.OpenViewAsync(buckets.Group).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var timeout = new CancellationTokenSource(ComparisonTimeout, time);
        try
        {
            return view is null
                ? default(ReadOnlyMemory<byte>)
                : EvidenceCodec.Encode(DivergenceLocator.Answer(view, buckets, timeout.Token));
        }
        catch (OperationCanceledException)
        {
            return default;
        }
    }

    /// <summary>Answers <see cref="EvidenceQuestion.State"/>.</summary>
    /// <param name="self">The version and the machine of this node.</param>
    public async Task<ReadOnlyMemory<byte>> DescribeStateAsync(ReadOnlyMemory<byte> request, ReportedNode self) =>
        EvidenceCodec.Encode(
            await host.Evidence.CollectAsync(EvidenceCodec.DecodePeerEvidenceRequest(request), self).ConfigureAwait(false)
        );
}

using Lattice.Core.Hosting;
using Lattice.Core.Reports;
using Lattice.Core.State;

namespace Lattice.Node.Verifiers;

/// <summary>Compares a group's state here with that of a replica which was found to be wrong, while the group goes on working.</summary>
internal sealed class BucketSource(ReplicaHost host, TimeProvider time)
{
    // The other node is about to stop, and waits no longer.
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(2);

    /// <returns>The buckets that differ and their records; null: there is no such group, or it is too large.</returns>
    public async Task<BucketResponse?> CompareAsync(BucketRequest request)
    {
        // Leaves the caller's scheduler, on which the other calls of nodes are answered.
        using GroupSnapshot? view = await host.Evidence.OpenViewAsync(request.Group).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var timeout = new CancellationTokenSource(Longest, time);
        try
        {
            return view is null ? null : DivergenceLocator.Answer(view, request, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}

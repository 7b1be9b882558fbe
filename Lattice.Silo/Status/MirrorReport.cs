using Lattice.Client;
using Lattice.Client.Core.Applications;

namespace Lattice.Silo.Status;

/// <summary>A mirror in <c>lattice status --json</c> and on the page, see <c>docs/json-output.md</c>.</summary>
public sealed record MirrorReport(
    string Name,
    string Source,
    bool Copying,
    long LagSeconds,
    long? MatchAgeSeconds,
    long Differences,
    long KeptAsBytes
)
{
    public static async Task<MirrorReport[]> ReadAllAsync(ILatticeClient client, CancellationToken cancellation) =>
        Array.ConvertAll(await MirrorHeartbeat.ReadAllAsync(client, DateTimeOffset.UtcNow, cancellation).ConfigureAwait(false), Of);

    internal static MirrorReport Of(MirrorHeartbeat mirror) =>
        new(
            mirror.Name,
            mirror.Source,
            mirror.Copying,
            (long)mirror.LagSeconds,
            (long?)mirror.MatchSeconds,
            mirror.Differences,
            mirror.KeptAsBytes
        );
}

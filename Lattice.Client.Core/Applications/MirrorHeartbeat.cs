using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// The record <c>{lattice-mirrors}/NAME</c>, as JSON, in which a running mirror tells the cluster its status. It has ages instead of times,
/// and its expiry shows when it was written, so the mirror's clock does not matter.
/// </summary>
/// <param name="Source">The service id or the prefix that is mirrored.</param>
/// <param name="Copying">Whether the tables are being copied.</param>
/// <param name="LagSeconds">Age of the moment up to which the tables are complete, or else that of the mirror.</param>
/// <param name="MatchSeconds">Age of the last comparison that found no difference; null if there was none.</param>
/// <param name="Differences">Rows that the last comparison has repaired.</param>
/// <param name="KeptAsBytes">Rows whose value <c>jsonb</c> cannot hold.</param>
internal sealed record MirrorHeartbeat(
    string Source,
    bool Copying,
    double LagSeconds,
    double? MatchSeconds,
    long Differences,
    long KeptAsBytes
)
{
    public const string Folder = "{lattice-mirrors}";

    private const int MaxMirrors = 100;

    /// <summary>A mirror that has ended stays in the status for this long.</summary>
    private static readonly TimeSpan TimeToLive = TimeSpan.FromDays(30);

    public static KeyRange Keys { get; } = KeyRange.Prefix($"{Folder}/");

    [JsonIgnore]
    public string Name { get; init; } = "";

    /// <summary>Reads from one replica, which wakes no idle group. The ages are those of <paramref name="now"/>.</summary>
    public static ValueTask<MirrorHeartbeat[]> ReadAllAsync(ILatticeClient client, DateTimeOffset now, CancellationToken cancellation) =>
        client
            .ScanAsync(Keys.From, Keys.To, keysOnly: false, ReadConsistency.Local, cancellation)
            .Take(MaxMirrors)
            .Select(found => Decode(found, now))
            .OfType<MirrorHeartbeat>()
            .ToArrayAsync(cancellation);

    public Task WriteAsync(ILatticeClient client, CancellationToken cancellation) =>
        client.PutAsync(
            $"{Folder}/{Name}",
            JsonSerializer.SerializeToUtf8Bytes(this, LayoutJson.Default.MirrorHeartbeat),
            TimeToLive,
            cancellation
        );

    public MirrorHeartbeat After(TimeSpan time) =>
        this with
        {
            LagSeconds = LagSeconds + time.TotalSeconds,
            MatchSeconds = MatchSeconds + time.TotalSeconds,
        };

    private static MirrorHeartbeat? Decode(ScannedRecord found, DateTimeOffset now)
    {
        try
        {
            MirrorHeartbeat? stored = JsonSerializer.Deserialize(found.Record.Value.Span, LayoutJson.Default.MirrorHeartbeat);
            if (
                stored is not { Source: not null, LagSeconds: >= 0 and < int.MaxValue, MatchSeconds: null or (>= 0 and < int.MaxValue) }
                || found.Record.ExpiresAt is not { } expiry
            )
            {
                return null;
            }

            TimeSpan age = now - (expiry - TimeToLive);
            return stored.After(age > TimeSpan.Zero ? age : TimeSpan.Zero) with
            {
                Name = Encoding.UTF8.GetString(found.Key.Span[Keys.From.Length..]),
            };
        }
        catch (JsonException)
        {
            // Any client can write such a key.
            return null;
        }
    }
}

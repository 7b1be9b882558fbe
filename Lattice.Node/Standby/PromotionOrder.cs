using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;

namespace Lattice.Node.Standby;

/// <summary>What a promotion wants of the nodes.</summary>
public enum OrderKind
{
    /// <summary>They repeat their checks, load no snapshot, and replay no write after the moment.</summary>
    Prepare,

    /// <summary>The timeline is closed, or lost. They replay what is left, and save their <see cref="StandbyCut"/>.</summary>
    Cut,

    /// <summary>One node saves a seal that no source can take, unless it has saved another.</summary>
    Accept,

    /// <summary>Enough nodes have accepted that seal.</summary>
    TakeOver,
}

/// <summary>The command sends it with each request for the status. A node forgets it soon after the last one.</summary>
/// <param name="Seal">The number of the header that is to seal the source; <see cref="NoSource"/> if that is lost.</param>
/// <param name="Participants">The nodes that obey. None: the promotion is given up.</param>
/// <param name="AtMs">The moment to promote; null: the latest one.</param>
/// <param name="Who">The operator. The node adds the name of the token.</param>
public sealed record PromotionOrder(int Seal, Member[] Participants, ulong? AtMs, string? Who)
{
    public const int NoSource = 0;

    public OrderKind Kind { get; init; }

    /// <summary>The seal of <see cref="OrderKind.Accept"/> and <see cref="OrderKind.TakeOver"/>.</summary>
    public TimelineHeader? Header { get; init; }

    /// <summary>The node of <see cref="OrderKind.Accept"/>.</summary>
    public int Acceptor { get; init; }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, StandbyJson.Default.PromotionOrder);

    /// <exception cref="InvalidDataException">The bytes are no order.</exception>
    internal static PromotionOrder Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, StandbyJson.Default.PromotionOrder) is { Participants: not null } order
                ? order
                : throw new InvalidDataException("its order names no nodes");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException("its order cannot be read", e);
        }
    }
}

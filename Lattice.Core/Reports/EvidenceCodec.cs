using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Verification;

namespace Lattice.Core.Reports;

/// <summary>
/// Format of the requests and responses that nodes exchange about a diverged replica: JSON, since they are rare and small.
/// </summary>
internal static partial class EvidenceCodec
{
    public static byte[] Encode(BucketRequest request) => JsonSerializer.SerializeToUtf8Bytes(request, EvidenceJson.Default.BucketRequest);

    public static byte[] Encode(BucketResponse response) =>
        JsonSerializer.SerializeToUtf8Bytes(response, EvidenceJson.Default.BucketResponse);

    public static byte[] Encode(PeerEvidenceRequest request) =>
        JsonSerializer.SerializeToUtf8Bytes(request, EvidenceJson.Default.PeerEvidenceRequest);

    public static byte[] Encode(PeerEvidence evidence) => JsonSerializer.SerializeToUtf8Bytes(evidence, EvidenceJson.Default.PeerEvidence);

    public static byte[] Encode(RecentWritesRequest request) =>
        JsonSerializer.SerializeToUtf8Bytes(request, EvidenceJson.Default.RecentWritesRequest);

    public static byte[] Encode(EntryWrites writes) => JsonSerializer.SerializeToUtf8Bytes(writes, EvidenceJson.Default.EntryWrites);

    /// <exception cref="JsonException">Invalid request.</exception>
    public static RecentWritesRequest DecodeRecentWritesRequest(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, EvidenceJson.Default.RecentWritesRequest) ?? throw new JsonException("The request is null.");

    /// <exception cref="JsonException">Invalid response.</exception>
    public static EntryWrites DecodeWrites(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, EvidenceJson.Default.EntryWrites) ?? throw new JsonException("The response is null.");

    /// <exception cref="JsonException">Invalid request.</exception>
    public static PeerEvidenceRequest DecodePeerEvidenceRequest(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, EvidenceJson.Default.PeerEvidenceRequest) ?? throw new JsonException("The request is null.");

    /// <exception cref="JsonException">Invalid response.</exception>
    public static PeerEvidence DecodePeerEvidence(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, EvidenceJson.Default.PeerEvidence) ?? throw new JsonException("The response is null.");

    /// <exception cref="JsonException">Invalid request.</exception>
    public static BucketRequest DecodeBucketRequest(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, EvidenceJson.Default.BucketRequest) ?? throw new JsonException("The request is null.");

    /// <exception cref="JsonException">Invalid response.</exception>
    public static BucketResponse DecodeBucketResponse(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, EvidenceJson.Default.BucketResponse) ?? throw new JsonException("The response is null.");

    [JsonSerializable(typeof(BucketRequest))]
    [JsonSerializable(typeof(BucketResponse))]
    [JsonSerializable(typeof(PeerEvidenceRequest))]
    [JsonSerializable(typeof(PeerEvidence))]
    [JsonSerializable(typeof(RecentWritesRequest))]
    [JsonSerializable(typeof(EntryWrites))]
    private sealed partial class EvidenceJson : JsonSerializerContext;
}

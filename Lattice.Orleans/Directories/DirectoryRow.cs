using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Directories;

/// <summary>Value of an activation's record, as JSON.</summary>
internal sealed record DirectoryRow(string Grain, string Activation, string? Silo, long Membership, int Format = RecordFormat.Current)
{
    public string Record { get; } = RecordTag.Activation.Name;

    public static byte[] Encode(GrainAddress address) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new DirectoryRow(
                address.GrainId.ToString(),
                address.ActivationId.ToParsableString(),
                address.SiloAddress?.ToParsableString(),
                address.MembershipVersion.Value
            ),
            DirectoryRowJson.Default.DirectoryRow
        );

    public static GrainAddress Decode(LatticeRecord record)
    {
        DirectoryRow row = JsonSerializer.Deserialize(record.Value.Span, DirectoryRowJson.Default.DirectoryRow)!;
        RecordFormat.Check(row.Format, $"The address of the grain {row.Grain}");
        return new GrainAddress
        {
            GrainId = GrainId.Parse(row.Grain),
            ActivationId = ActivationId.FromParsableString(row.Activation),
            SiloAddress = row.Silo is null ? null : SiloAddress.FromParsableString(row.Silo),
            MembershipVersion = new MembershipVersion(row.Membership),
        };
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(DirectoryRow))]
internal sealed partial class DirectoryRowJson : JsonSerializerContext;

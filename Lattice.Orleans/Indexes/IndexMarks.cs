using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// The record <c>silos/CLUSTER/ADDRESS</c> of an index, as JSON. It tells that a silo had the index, also after its announcement has ended.
/// </summary>
/// <param name="Function">Identifies the silo's function. Null: version 0.4.0, which has stored only <c>1</c>.</param>
/// <param name="Kinds">The indexed states that the silo hosts; null: unknown.</param>
/// <param name="FollowsLayout">Silos of version 0.6.0 suspend an index whose mark lacks this.</param>
internal sealed record IndexMark(string? Function, string[]? Kinds, bool FollowsLayout = false)
{
    public static IndexMark Decode(LatticeRecord record) =>
        record.Text == "1" ? new(null, null) : JsonSerializer.Deserialize(record.Value.Span, MarkJson.Default.IndexMark)!;

    public bool ConflictsWith(string? function) => Kinds is not [] && Function is not null && function is not null && Function != function;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(IndexMark))]
internal sealed partial class MarkJson : JsonSerializerContext;

/// <summary>Keeps the marks of the silos. Without its mark, the death of a silo would make its indexes be built again.</summary>
internal sealed class IndexMarks(ILocalSiloDetails self, IClusterMembershipService membership)
{
    // A silo has joined long before.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromDays(1);

    private readonly byte[] _cluster = RecordKey.Prefix(self.ClusterId);

    /// <summary>It is written before the silo joins, so that no member lacks it.</summary>
    public async Task MarkAsync(ILatticeClient lattice, StateIndex index, CancellationToken cancellation)
    {
        byte[] key = [.. index.Keys.Silos, .. _cluster, .. Encoding.UTF8.GetBytes(self.SiloAddress.ToParsableString())];
        var mark = new IndexMark(index.Definition.Function, [.. index.LocalKinds.Select(kind => kind.ToString())], FollowsLayout: true);
        if (await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false) is null)
        {
            byte[] value = JsonSerializer.SerializeToUtf8Bytes(mark, MarkJson.Default.IndexMark);
            await lattice.PutAsync(key, value, cancellation: cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the marks of this Orleans cluster, and deletes those of silos that are long gone.</summary>
    public async Task<Dictionary<SiloAddress, IndexMark>> ReadMarksAsync(
        ILatticeClient lattice,
        IndexKeys keys,
        CancellationToken cancellation
    )
    {
        Dictionary<SiloAddress, IndexMark> marks = [];
        var all = KeyRange.Prefix((byte[])[.. keys.Silos, .. _cluster]);
        await foreach (ScannedRecord found in lattice.ScanAsync(all.From, all.To, cancellation: cancellation).ConfigureAwait(false))
        {
            var silo = SiloAddress.FromUtf8String(found.Key.Span[all.From.Length..]);
            marks[silo] = IndexMark.Decode(found.Record);
            bool isOld = silo.Generation < self.SiloAddress.Generation - ForgetAfter.TotalSeconds;
            if (isOld && !membership.CurrentSnapshot.Members.ContainsKey(silo))
            {
                await lattice.DeleteAsync(found.Key, cancellation).ConfigureAwait(false);
            }
        }

        return marks;
    }
}

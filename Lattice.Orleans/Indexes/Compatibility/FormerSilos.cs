using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client;
using Lattice.Client.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;
using Lattice.Protocol.Applications;

namespace Lattice.Orleans.Indexes;

/// <summary>
/// The record <c>silos/CLUSTER/ADDRESS</c> of an index, as JSON. By it, silos of version 0.5.0 know who has the index. It does not expire.
/// </summary>
/// <param name="Function">Identifies the silo's function. Null: version 0.4.0, which writes only <c>1</c>.</param>
/// <param name="Kinds">The indexed states that the silo hosts; null: unknown.</param>
/// <param name="FollowsLayout">Whether the silo has version 0.6.0 or a later one.</param>
internal sealed record IndexMark(string? Function, string[]? Kinds, bool FollowsLayout = false)
{
    public static IndexMark Decode(LatticeRecord record) =>
        record.Text == "1" ? new(null, null) : JsonSerializer.Deserialize(record.Value.Span, MarkJson.Default.IndexMark)!;

    public bool ConflictsWith(string? function) => Kinds is not [] && Function is not null && function is not null && Function != function;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(IndexMark))]
internal sealed partial class MarkJson : JsonSerializerContext;

/// <summary>Shares indexes with silos of versions before 0.6.0, which know no layout.</summary>
internal sealed class FormerSilos(string storage, StateRecords states, ILocalSiloDetails self, IClusterMembershipService membership)
{
    // A silo has joined long before.
    private static readonly TimeSpan ForgetAfter = TimeSpan.FromDays(1);
    private static readonly TimeSpan Suspension = TimeSpan.FromMinutes(1);

    private readonly byte[] _cluster = RecordKey.Prefix(self.ClusterId);

    /// <summary>Reads the indexes of the storage as their own records describe them.</summary>
    public async Task<List<IndexLayout>> FindIndexesAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        List<IndexLayout> found = [];
        await foreach (IndexKeys keys in IndexKeys.FindAsync(lattice, states.Service, storage, cancellation).ConfigureAwait(false))
        {
            var progress = IndexProgress.Decode(await lattice.GetAsync(keys.Progress, cancellation: cancellation).ConfigureAwait(false));

            // Unless the application has named a version, a function's text begins with the hash of its code.
            string? code = progress.Function?.Split(' ')[0];
            var index = new IndexLayout(keys.Id, [keys.Id.Split('/', 2)[1]], progress.Function, code, progress.Kinds, IndexPhase.Proposed);
            string[] ofClass = [.. states.Kinds.Where(kind => kind.State.Name == index.TypeName).Select(kind => kind.ToString())];
            found.Add(progress.Kinds is [] ? index with { Kinds = ofClass } : index);
        }

        return found.FindAll(index => index.Kinds.Length > 0);
    }

    /// <summary>
    /// Adds the found indexes that the layout lacks. A former silo that has another function builds it under the same id.
    /// </summary>
    public static IEnumerable<IndexLayout> Adopt(IndexLayout[] stored, List<IndexLayout> found) =>
        stored
            .Select(known =>
                found.Find(other => other.Id == known.Id && other.Function is not null && other.Function != known.Function) ?? known
            )
            .UnionBy(found, index => index.Id);

    /// <summary>A former silo builds an index again if a member lacks this record, so it is written before the silo joins.</summary>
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

    /// <summary>
    /// Suspends an index that this silo does not maintain, if a former silo of another Orleans cluster has it. Such a silo sees neither
    /// this one's announcement nor its membership. Its mark is deleted, and it writes that again if it still runs.
    /// </summary>
    public async Task SuspendForOtherClustersAsync(ILatticeClient lattice, IndexKeys keys, CancellationToken cancellation)
    {
        var all = KeyRange.Prefix(keys.Silos);
        ScannedRecord[] marks = await lattice
            .ScanAsync(all.From, all.To, cancellation: cancellation)
            .Where(mark => !mark.Key.Span[keys.Silos.Length..].StartsWith(_cluster))
            .Where(mark => !IndexMark.Decode(mark.Record).FollowsLayout)
            .ToArrayAsync(cancellation)
            .ConfigureAwait(false);
        if (marks.Length > 0)
        {
            var suspended = IndexProgress.Suspended(
                $"The Orleans cluster '{self.ClusterId}' and another one write its states, and do not have the same index. "
                    + "It is built about a minute after one of them has stopped."
            );
            await lattice.PutAsync(keys.Progress, suspended.Encode(), Suspension, cancellation).ConfigureAwait(false);
            await Task.WhenAll(marks.Select(mark => lattice.DeleteAsync(mark.Key, cancellation))).ConfigureAwait(false);
        }
    }
}

using System.Globalization;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.States;

/// <summary>ETag of a grain state: the revision of its record, and the number of further records: <c>42</c>, <c>42+2</c>.</summary>
/// <param name="Revision">The revision; null if there is no record.</param>
/// <param name="Parts">Number of further records, which the next write must replace or delete.</param>
internal readonly record struct StateETag(ulong? Revision, int Parts)
{
    // No record has it.
    private const ulong NoRevision = 0;

    public static StateETag Of(LatticeRecord? record) => new(record?.Revision, record is null ? 0 : StateValue.PartsOf(record.Value));

    /// <summary>Parses an ETag. If it is not one of this provider, it matches no record.</summary>
    public static StateETag Parse(string? etag)
    {
        if (etag is null)
        {
            return default;
        }

        int plus = etag.IndexOf('+', StringComparison.Ordinal);
        ReadOnlySpan<char> revisionText = plus < 0 ? etag : etag.AsSpan(0, plus);
        ReadOnlySpan<char> partsText = plus < 0 ? "0" : etag.AsSpan(plus + 1);
        return
            ulong.TryParse(revisionText, NumberStyles.None, CultureInfo.InvariantCulture, out ulong revision)
            && int.TryParse(partsText, NumberStyles.None, CultureInfo.InvariantCulture, out int parts)
            && parts <= StateValue.MaxParts
            ? new StateETag(revision, parts)
            : new StateETag(NoRevision, Parts: 0);
    }

    /// <summary>The condition that a record is as the owner of the ETag has seen it.</summary>
    public Condition Matches(ReadOnlyMemory<byte> key) =>
        Revision is { } revision ? Condition.HasRevision(key, revision) : Condition.IsAbsent(key);

    public override string? ToString() =>
        Revision is not { } revision ? null
        : Parts == 0 ? ETag.Of(revision)
        : string.Create(CultureInfo.InvariantCulture, $"{revision}+{Parts}");
}

using Lattice.Archive.Format;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;

namespace Lattice.Cli.Archives;

/// <summary>A reason why erasures may be missing from a list. It concerns the records that were written until a time.</summary>
internal sealed record ErasureGap(string Reason, ulong UntilMs);

/// <summary>The erasures that an archive lists, and what that list may lack.</summary>
internal sealed record ArchivedErasures(Erasure[] Listed, ErasureGap? Gap)
{
    /// <summary>Whether a record may be of an erased grain that is not listed.</summary>
    public bool IsUncertain(ReadOnlySpan<byte> key, ulong writtenMs) =>
        writtenMs <= Gap?.UntilMs && ProviderRecords.ServiceOfData(key) is not null;

    /// <exception cref="ArchiveException">One of the records of that moment <see cref="IsUncertain"/>.</exception>
    public void RequireCertain(IEnumerable<ReadOnlyMemory<byte>> keys, ulong atMs)
    {
        if (Gap is not null && keys.Any(key => IsUncertain(key.Span, atMs)))
        {
            throw new ArchiveException(
                $"{Gap.Reason} So erased grains may come back, and nothing was written. To go on, add --allow-erased, and erase them again."
            );
        }
    }
}

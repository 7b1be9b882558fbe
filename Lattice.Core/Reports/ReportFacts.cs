using System.Globalization;
using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>Derives the facts of the rule-based analysis from a report.</summary>
internal sealed class ReportFacts(DivergenceReport report)
{
    public DivergenceChecks Checks => report.Checks;

    /// <summary>All differing records with known expected content.</summary>
    private IEnumerable<ReportedDifference> Known => report.Keys.Where(k => k.IsExpectedKnown);

    /// <summary>A record differs in one bit, checksum included: it changed after the checksum was computed.</summary>
    public bool IsOneBitOfARecord => Known.Any() && Known.All(k => k.DifferentBits + k.DifferentChecksumBits == 1);

    /// <summary>A record differs in one bit, and its checksum was computed after the change.</summary>
    public bool IsOneBitBeforeHashing => Known.Any() && Known.All(k => k.DifferentBits == 1 && k.DifferentChecksumBits > 1);

    /// <summary>The stored digest of a bucket differs in one bit from the digest of its rows.</summary>
    public bool IsOneBitOfADigest => report.Buckets.Count > 0 && report.Buckets.All(b => BitsBetween(b.Own, b.Expected) == 1);

    /// <summary>The same command wrote the record on both replicas, with different results.</summary>
    public bool IsWrittenBySameCommand =>
        Known.Any() && Known.All(k => k.Own is not null && k.Expected is not null && k.Own.Revision == k.Expected.Revision);

    /// <summary>The differing record is known, and none of the latest commands wrote it.</summary>
    public bool IsWrittenByNoCommand => Known.Any() && report.Command is null;

    /// <summary>A record is missing or outdated on this replica.</summary>
    public bool IsBehind => Known.Any(k => k.Expected is not null && (k.Own is null || k.Own.Revision < k.Expected.Revision));

    /// <summary>A deleted record still exists on this replica.</summary>
    public bool HasTooMany => Known.Any(k => k.Own is not null && k.Expected is null);

    public bool VersionsDiffer => Differ(n => n.Version) || Differ(n => n.Build);

    public bool LimitsDiffer => Differ(n => n.LimitsHash);

    public bool FormatsDiffer =>
        Differ(n =>
            n.Formats.Count == 0
                ? null
                : string.Join(
                    ';',
                    n.Formats.OrderBy(f => f.Key, StringComparer.Ordinal)
                        .Select(f => string.Create(CultureInfo.InvariantCulture, $"{f.Key}={f.Value}"))
                )
        );

    /// <summary>At least two nodes responded, and they run the same version, limits and formats.</summary>
    public bool NodesAreAlike => report.Nodes.Count > 1 && !VersionsDiffer && !LimitsDiffer && !FormatsDiffer;

    public bool HasUncorrectedMemoryErrors => report.Machine?.MemoryErrors.Any(m => m.Uncorrected > 0) == true;

    public bool HasCorrectedMemoryErrors => report.Machine?.MemoryErrors.Any(m => m.Corrected > 0) == true;

    public bool HasDeviceErrors => report.Machine?.DeviceErrors.Any(d => d.Count > 0) == true;

    public bool AreOthersAffected => report.Checks.OtherReplicasAffected > 0;

    /// <summary>At least three replicas, all with different digests.</summary>
    public bool AllDigestsDiffer =>
        report.Digests.Count > 2 && report.Digests.Select(d => d.Digest).Distinct().Count() == report.Digests.Count;

    public bool IsInMajority => report.Digests.Any(d => d.Node == report.Node && d.AgreesWithMajority == true);

    /// <summary>A wrong cached copy is correct when it is read again.</summary>
    public bool CacheIsRightWhenReadAgain => report.Keys.Any(k => k.CacheAgreesWhenReadAgain == true);

    public bool FoundBy(params ReadOnlySpan<DivergenceKind> kinds) => kinds.Contains(report.Detection.Kind);

    public bool FoundDuring(DivergencePhase phase) => report.Detection.Phase == phase;

    private bool Differ(Func<ReportedNode, string?> said) => report.Nodes.Select(said).Where(s => s is not null).Distinct().Skip(1).Any();

    private static int BitsBetween(string? own, string? expected) =>
        UInt128.TryParse(own, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out UInt128 a)
        && UInt128.TryParse(expected, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out UInt128 b)
            ? (int)UInt128.PopCount(a ^ b)
            : 0;
}

using Lattice.Fuzzing.Targets;

namespace Lattice.Fuzzing;

/// <summary>All targets, by the name that <c>run.sh</c> takes and that their folder in <c>Findings</c> has.</summary>
internal static class FuzzTargets
{
    public static IReadOnlyDictionary<string, IFuzzTarget> All { get; } =
        new Dictionary<string, IFuzzTarget>(StringComparer.Ordinal)
        {
            ["frames"] = new FrameTarget(),
            ["batches"] = new BatchTarget(),
            ["etcd-json"] = new EtcdJsonTarget(),
            ["http"] = new HttpTarget(),
            ["transaction"] = new TransactionTarget(),
            ["bbolt"] = new BoltTarget(),
            ["tar"] = new TarTarget(),
            ["archive"] = new ArchiveTarget(),
        };
}

using System.Collections.Concurrent;
using Orleans.Metadata;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Says whether a silo of this set has a grain class, and never changes an answer. So a class that returns gets no new event before those
/// that were kept for it.
/// </summary>
internal sealed class RunningClasses(GrainBindingsResolver manifests)
{
    private readonly ConcurrentDictionary<GrainType, bool> _answers = new();

    public bool IsOutdated => _answers.Any(answer => answer.Value != HasNow(answer.Key));

    /// <summary>Returns the type of a grain without the arguments of a generic class.</summary>
    public static GrainType ClassOf(GrainId grain) =>
        GenericGrainType.TryParse(grain.Type, out GenericGrainType generic) ? generic.GetUnconstructedGrainType().GrainType : grain.Type;

    public bool Has(GrainType type) => _answers.GetOrAdd(type, static (type, self) => self.HasNow(type), this);

    public bool HasNow(GrainType type) => manifests.GetAllBindings().Bindings.ContainsKey(type);
}

using Xunit.Abstractions;
using Xunit.Sdk;

namespace Lattice.TestSupport;

/// <summary>
/// Moves tests from the quick tier to a part of the full tier. They may be slow, and may need root, the published binary and the
/// programs that <c>.ci/run</c> installs.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
[TraitDiscoverer("Lattice.TestSupport.TierDiscoverer", "Lattice.TestSupport")]
public sealed class FullAttribute(Part part) : Attribute, ITraitAttribute
{
    public Part Part => part;
}

/// <summary>Adds tests of the full tier to <c>.ci/run</c>, because they guard a promise. They run beside other tests.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
[TraitDiscoverer("Lattice.TestSupport.TierDiscoverer", "Lattice.TestSupport")]
public sealed class PromiseAttribute : Attribute, ITraitAttribute;

/// <summary>
/// Runs tests of the full tier while no other part runs, because they measure a time or a load, or use the default ports.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
[TraitDiscoverer("Lattice.TestSupport.AloneDiscoverer", "Lattice.TestSupport")]
public sealed class AloneAttribute : Attribute, ITraitAttribute;

/// <summary>Turns <see cref="AloneAttribute"/> into the trait <c>Runs=alone</c>.</summary>
public sealed class AloneDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) => [new("Runs", "alone")];
}

/// <summary>Turns the attributes into traits for <c>--filter</c>: <c>Tier=full</c>, <c>Tier=promise</c>, <c>Part=restore</c>.</summary>
public sealed class TierDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        traitAttribute.GetConstructorArguments().SingleOrDefault() is { } part
            ? [new("Tier", "full"), new("Part", ((Part)part).ToString().ToLowerInvariant())]
            : [new("Tier", "promise")];
}

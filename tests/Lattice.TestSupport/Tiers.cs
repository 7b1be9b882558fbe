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

/// <summary>Turns the attributes into traits for <c>--filter</c>: <c>Tier=full</c>, <c>Tier=promise</c>, <c>Part=restore</c>.</summary>
public sealed class TierDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        traitAttribute.GetConstructorArguments().SingleOrDefault() is { } part
            ? [new("Tier", "full"), new("Part", ((Part)part).ToString().ToLowerInvariant())]
            : [new("Tier", "promise")];
}

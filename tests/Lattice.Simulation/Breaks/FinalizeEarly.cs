using Lattice.Core.Upgrade;

namespace Lattice.Simulation.Breaks;

/// <summary>An upgrade is finalized while members still run the former version.</summary>
internal sealed class FinalizeEarly : DeliberateBreak
{
    public override LevelRange Announce(LevelRange supported) => FeatureLevels.OfThisBinary;
}

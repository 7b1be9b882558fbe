using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.State;

/// <summary>Makes the reads of a node's engine seem slow now and then, so that it begins and ceases to prefetch.</summary>
internal sealed class ReadClock(SeededRandom random) : TimeProvider
{
    private bool _isCold = random.Chance(0.3);
    private long _now;

    public override long TimestampFrequency => VirtualClock.Second;

    public override long GetTimestamp()
    {
        _isCold ^= random.Chance(_isCold ? 0.002 : 0.0005);
        _now += _isCold ? 500 : 1;
        return _now;
    }
}

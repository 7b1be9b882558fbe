namespace Lattice.Bench.Load;

/// <summary>
/// Draws ranks from a Zipfian distribution with YCSB's exponent, by the method of Gray et al., "Quickly Generating Billion-Record
/// Synthetic Databases" (1994). Rank 0 is the most frequent.
/// </summary>
internal sealed class Zipfian
{
    private const double Theta = 0.99;

    private readonly int _count;
    private readonly double _zeta;
    private readonly double _eta;

    public Zipfian(int count)
    {
        (_count, _zeta) = (count, Zeta(count));
        _eta = (1 - Math.Pow(2.0 / count, 1 - Theta)) / (1 - (Zeta(2) / _zeta));
    }

    public int Next(Random random)
    {
        double u = random.NextDouble();
        return u * _zeta < 1 ? 0
            : u * _zeta < 1 + Math.Pow(0.5, Theta) ? 1
            : Math.Min(_count - 1, (int)(_count * Math.Pow((_eta * u) - _eta + 1, 1 / (1 - Theta))));
    }

    private static double Zeta(int count) => Enumerable.Range(1, count).Sum(rank => Math.Pow(rank, -Theta));
}

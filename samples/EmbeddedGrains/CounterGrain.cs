using System.Globalization;
using System.Text;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace EmbeddedGrains;

/// <summary>A counter whose value is stored in Lattice.</summary>
[Alias("sample.counter")]
public interface ICounterGrain : IGrainWithStringKey
{
    /// <summary>Adds to the counter.</summary>
    /// <returns>The new value.</returns>
    [Alias("add")]
    Task<long> AddAsync(long amount);
}

/// <summary>
/// Reads and writes the record through the shard grain, without a client. The write succeeds only if the record has not changed
/// since it was read. So no addition is lost, even if the grain has two activations for a moment.
/// </summary>
internal sealed class CounterGrain(IGrainFactory grains) : Grain, ICounterGrain
{
    private IShardGrain? _shard;

    public async Task<long> AddAsync(long amount)
    {
        string key = $"counter/{this.GetPrimaryKeyString()}";
        _shard ??= await grains.GetShardAsync(key);
        while (true)
        {
            LatticeRecord? before = await _shard.GetAsync(key);
            long value = amount + (before is null ? 0 : long.Parse(before.Text, CultureInfo.InvariantCulture));
            if (await _shard.CompareAndSetAsync(key, before, Encoding.UTF8.GetBytes(value.ToString(CultureInfo.InvariantCulture))))
            {
                return value;
            }
        }
    }
}

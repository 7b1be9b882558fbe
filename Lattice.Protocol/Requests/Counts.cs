namespace Lattice.Protocol.Requests;

internal static class Counts
{
    /// <summary>Changes a count. The dictionary has only those that are not zero.</summary>
    public static void AddOrRemove<TKey>(this Dictionary<TKey, long> counts, TKey key, long change)
        where TKey : notnull
    {
        long count = counts.GetValueOrDefault(key) + change;
        if (count == 0)
        {
            counts.Remove(key);
        }
        else
        {
            counts[key] = count;
        }
    }
}

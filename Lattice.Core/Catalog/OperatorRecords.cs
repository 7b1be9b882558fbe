using System.Text;

namespace Lattice.Core.Catalog;

/// <summary>The records of the system group that operators change. The others are the nodes' own bookkeeping.</summary>
internal static class OperatorRecords
{
    public static IReadOnlyList<byte[]> Keys { get; } =
    [Encoding.UTF8.GetBytes(SystemCatalog.Key), Encoding.UTF8.GetBytes(SystemValue.TokensKey)];

    /// <summary>Whether encoded writes may change one of them.</summary>
    public static bool AreIn(ReadOnlySpan<byte> writes)
    {
        foreach (byte[] key in Keys)
        {
            if (writes.IndexOf(key) >= 0)
            {
                return true;
            }
        }

        return false;
    }
}

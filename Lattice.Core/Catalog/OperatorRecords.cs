using System.Text;
using Lattice.Core.Commands;
using Lattice.Grains.Requests;

namespace Lattice.Core.Catalog;

/// <summary>The records of the system group that operators change. The others are the nodes' own bookkeeping.</summary>
internal static class OperatorRecords
{
    private static readonly byte[] Catalog = Encoding.UTF8.GetBytes(SystemCatalog.Key);
    private static readonly byte[] Tokens = Encoding.UTF8.GetBytes(SystemValue.TokensKey);

    public static IReadOnlyList<byte[]> Keys { get; } = [Catalog, Tokens];

    /// <summary>Whether a write batch may change one of them.</summary>
    public static bool AreIn(ReadOnlySpan<byte> batch) => CommandSearch.Find(batch, ChangesOne).Count > 0;

    private static bool ChangesOne(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            if (operation.Kind != OperationKind.Get && (key.SequenceEqual(Catalog) || key.SequenceEqual(Tokens)))
            {
                return true;
            }
        }

        return false;
    }
}

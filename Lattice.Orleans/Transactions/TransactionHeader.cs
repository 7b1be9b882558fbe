using Lattice.Client.Core.Applications;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Transactions;

/// <summary>Says which of a grain's stored states are valid. Every change of them changes this record too.</summary>
[GenerateSerializer]
[Alias("Lattice.TransactionHeader")]
internal sealed record TransactionHeader
{
    /// <summary>Number of the committed state; 0 if there is none.</summary>
    [Id(0)]
    public long Committed { get; init; }

    /// <summary>Numbers of the stored states in ascending order: the committed one, then the prepared ones.</summary>
    [Id(1)]
    public long[] States { get; init; } = [];

    /// <summary>Number of the last change; 0 if there was none. It is the ETag.</summary>
    [Id(3)]
    public ulong Version { get; init; }

    [Id(4)]
    public int Format { get; init; } = RecordFormat.Current;

    /// <summary>Data of the transaction protocol.</summary>
    [Id(2)]
    public TransactionalStateMetaData Metadata { get; init; } = new();
}

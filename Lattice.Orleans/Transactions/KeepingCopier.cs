using Lattice.Orleans.Json;
using Orleans.Serialization;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Transactions;

/// <summary>Each transaction changes a copy of the state. This lets the copy keep the values of other versions.</summary>
internal sealed class KeepingCopier<TData>(DeepCopier<TData> orleans, ExactJson json) : ITransactionDataCopier<TData>
{
    public TData DeepCopy(TData original) => json.TryCopyKeeping(original, out TData copy) ? copy : orleans.Copy(original)!;
}

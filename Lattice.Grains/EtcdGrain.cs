using Lattice.Grains.Placement;
using Orleans.Concurrency;

namespace Lattice.Grains;

[StatelessWorker]
[Reentrant]
[LocalLookup]
internal sealed class EtcdGrain(IEtcdCalls calls) : Grain, IEtcdGrain
{
    public ValueTask<EtcdResult> Read(EtcdRead read) => new(calls.ReadAsync(read));

    public ValueTask<EtcdResult> Write(EtcdWrite write) => new(calls.WriteAsync(write));

    public ValueTask<EtcdResult> Compact(long revision) => new(calls.CompactAsync(revision));
}

/// <summary>Executes the calls of <see cref="IEtcdGrain"/> in the etcd layer.</summary>
internal interface IEtcdCalls
{
    Task<EtcdResult> ReadAsync(EtcdRead read);

    Task<EtcdResult> WriteAsync(EtcdWrite write);

    Task<EtcdResult> CompactAsync(long revision);
}

using Lattice.Protocol.Calls;

namespace Lattice.Node.Hosting;

/// <summary>Executes the calls of Lattice's own client in the etcd layer.</summary>
internal interface IEtcdCalls
{
    Task<EtcdResult> ReadAsync(EtcdRead read);

    Task<EtcdResult> WriteAsync(EtcdWrite write);

    Task<EtcdResult> CompactAsync(long revision);

    /// <summary>Without <see cref="EtcdResult.HasChanged"/> and a rejection, the import was interrupted and has to begin again.</summary>
    Task<EtcdResult> ImportAsync(EtcdImport import);
}

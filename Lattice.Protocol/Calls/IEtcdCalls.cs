using Lattice.Grains.Access;

namespace Lattice.Protocol.Calls;

/// <summary>Executes the calls of Lattice's own client in the etcd layer.</summary>
internal interface IEtcdCalls
{
    Task<EtcdResult> ReadAsync(EtcdRead read);

    /// <param name="write">The authorized write.</param>
    /// <param name="bearer">The token whose quota it uses; null if authentication is off.</param>
    Task<EtcdResult> WriteAsync(EtcdWrite write, TokenRecord? bearer = null);

    Task<EtcdResult> CompactAsync(long revision);

    /// <summary>Without <see cref="EtcdResult.HasChanged"/> and a rejection, the import was interrupted and has to begin again.</summary>
    Task<EtcdResult> ImportAsync(EtcdImport import);
}

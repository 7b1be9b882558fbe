using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Stands in for etcd's layer on a node without the package LatticeKv.Hosting. Other nodes may have the endpoint. Their writes then fail
/// while this node leads the group of etcd's keys, so it reports that.
/// </summary>
internal sealed partial class MissingEtcd(NodeInfo self, ILogger<MissingEtcd> logger) : IEtcdHost, IEtcdCalls
{
    private int _wasAskedByPeer;

    public string Url => "";

    public string? Damage => null;

    public bool IsFull => false;

    public string? Absence => Volatile.Read(ref _wasAskedByPeer) == 1 ? Remedy : null;

    private string Remedy =>
        $"Node {self.Node} cannot serve etcd's keys, because its application lacks the package LatticeKv.Hosting. Add it on all nodes. "
        + "Until then, 'lattice admin transfer-leadership N' lets another node lead.";

    public long? BytesOf(TokenRecord token) => null;

    public bool FlipBit() => false;

    public Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> message)
    {
        if (Interlocked.Exchange(ref _wasAskedByPeer, 1) == 0)
        {
            LogAsked(Remedy);
        }

        return Task.FromResult(ReadOnlyMemory<byte>.Empty);
    }

    public Task<EtcdResult> ReadAsync(EtcdRead read) => RejectAsync();

    public Task<EtcdResult> WriteAsync(EtcdWrite write, TokenRecord? bearer = null) => RejectAsync();

    public Task<EtcdResult> CompactAsync(long revision) => RejectAsync();

    public Task<EtcdResult> ImportAsync(EtcdImport import) => RejectAsync();

    private Task<EtcdResult> RejectAsync() => Task.FromResult(new EtcdResult(Revision: 0, Rows: []) { Rejection = Remedy });

    [LoggerMessage(Level = LogLevel.Error, Message = "Requests to etcd's API fail on other nodes. {Remedy}")]
    private partial void LogAsked(string remedy);
}

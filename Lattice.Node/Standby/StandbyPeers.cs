using System.IO.Pipelines;
using System.Net;
using Lattice.Core.Replication;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Standby;

/// <summary>Asks the peers of a standby's node for their history, on the ports that they will use after a promotion.</summary>
internal sealed class StandbyPeers(NodeInfo node, StandbyDevices devices)
{
    private long? _askedAt;

    /// <summary>The peers that have not answered.</summary>
    public int[] Unreachable { get; private set; } = [];

    /// <summary>The histories of those that run as nodes of a cluster.</summary>
    public ulong[] Histories { get; private set; } = [];

    public void Forget() => _askedAt = null;

    /// <summary>Returns false if the last answers are recent enough.</summary>
    public async Task<bool> AskIfDueAsync(TimeSpan pause)
    {
        if (_askedAt is { } last && devices.Time.GetElapsedTime(last) < pause)
        {
            return false;
        }

        Outcome[] answers = await PeerGreeting.AskAllAsync(node.Settings, devices.Peers, PeerRequest.History, default, devices.Time);
        IEnumerable<int> peers = node.Settings.Cluster.Peers.Select(peer => peer.Id).Where(id => id != node.Node);
        Unreachable = [.. peers.Where((_, i) => answers[i].Kind == OutcomeKind.NotLeader)];
        Histories =
        [
            .. answers
                .Where(answer => answer is { Kind: OutcomeKind.Done, Result.Length: sizeof(ulong) })
                .Select(answer => BitConverter.ToUInt64(answer.Result.Span)),
        ];
        _askedAt = devices.Time.GetTimestamp();
        return true;
    }
}

/// <summary>Answers those questions on a standby's node. It closes every other connection, as if it were down.</summary>
internal sealed class StandbyPeerListener(NodeInfo node) : IPeerListener
{
    public async Task ServeAsync(IDuplexPipe connection, bool isGreeted, EndPoint? remote)
    {
        try
        {
            if (isGreeted && await IsAskedForHistoryAsync(connection.Input))
            {
                FrameStream.Write(connection.Output, [(byte)OutcomeKind.NoSuchGroup]);
                await connection.Output.FlushAsync();
            }
        }
        catch (InvalidDataException)
        {
            // The asking node reports that this one does not answer.
        }
    }

    private async Task<bool> IsAskedForHistoryAsync(PipeReader input) =>
        await FrameStream.TakeOneAsync(input, PeerGreeting.MaxBytes) is { } frame
        && PeerGreeting.Decode(frame) is { Asks: true } greeting
        && (greeting.Cluster, greeting.To) == (node.ClusterName, node.Node)
        && await FrameStream.TakeOneAsync(input, PeerGreeting.MaxBytes) is [(byte)PeerRequest.History];
}

using System.Net;
using System.Net.Sockets;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Peers;

/// <summary>Detects whether the process of a silo has terminated, from the view of this node and of a majority.</summary>
internal sealed partial class SiloFailureDetector(
    NodeInfo self,
    IPeerProcesses peers,
    IPeerDirectory calls,
    MemberDirectory members,
    IMembershipTable table,
    IOptions<ClusterMembershipOptions> options,
    TimeProvider time,
    ILogger<SiloFailureDetector> logger
) : IFailureDetector
{
    // A process that is terminating may still accept a connection, but closes it within this time.
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan VoteTimeout = TimeSpan.FromSeconds(1);

    // A silo counts as silent after this many missed heartbeats in the membership table.
    private const int MissedHeartbeats = 4;

    internal static TimeSpan ConnectTimeout { get; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Time without a heartbeat in the membership table after which an unreachable silo counts as gone.</summary>
    internal TimeSpan HeartbeatTimeout => MissedHeartbeats * options.Value.IAmAliveTablePublishTimeout;

    /// <inheritdoc/>
    public async Task<bool> IsGoneAsync(PeerProcess silo) =>
        peers.Known.Any(known => known.Address.Equals(silo))
        && await ProbeAsync(silo.Endpoint).ConfigureAwait(false) switch
        {
            PortState.Refuses => true,
            PortState.Unknown => await IsSilentAsync(SiloProcesses.SiloOf(silo)).ConfigureAwait(false),
            _ => false,
        };

    /// <summary>
    /// Returns whether a majority of the nodes considers a silo gone. A single node may itself be isolated, for example by a
    /// firewall.
    /// </summary>
    public async Task<bool> IsGoneForMajorityAsync(PeerProcess silo)
    {
        int node = peers.Known.FirstOrDefault(known => known.Address.Equals(silo)).Node;
        if (node == 0 || !await IsGoneAsync(silo).ConfigureAwait(false))
        {
            return false;
        }

        SortedSet<int> all = members.Members();
        bool[] agreeing = await Task.WhenAll(all.Where(id => id != node && id != self.Node).Select(id => FindsGoneAsync(id, silo)))
            .ConfigureAwait(false);
        return 1 + agreeing.Count(agrees => agrees) > all.Count / 2;
    }

    /// <summary>Checks whether a process listens at an address.</summary>
    internal async Task<PortState> ProbeAsync(IPEndPoint endpoint)
    {
        using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        using var deadline = new CancellationTokenSource(ConnectTimeout, time);
        try
        {
            await socket.ConnectAsync(endpoint, deadline.Token).ConfigureAwait(false);
            await Task.Delay(Settling, time).ConfigureAwait(false);
            return PortState.Listens;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return PortState.Refuses;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return PortState.Unknown;
        }
    }

    private Task<bool> FindsGoneAsync(int asked, PeerProcess silo) => calls.AskAsync(asked, peer => peer.IsGone(silo), VoteTimeout);

    private async Task<bool> IsSilentAsync(SiloAddress silo)
    {
        try
        {
            MembershipTableData row = await table.ReadRowAsync(silo).ConfigureAwait(false);
            return row.TryGet(silo) is { } found && time.GetUtcNow().UtcDateTime - found.Item1.IAmAliveTime > HeartbeatTimeout;
        }
        catch (Exception e)
        {
            // Without the table, no silo can be declared dead anyway.
            LogTableUnread(e.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Could not read a silo's heartbeat from the membership table: {Problem}")]
    private partial void LogTableUnread(string problem);
}

/// <summary>Result of a connection attempt.</summary>
internal enum PortState
{
    /// <summary>The host refuses connections: no process listens on the port.</summary>
    Refuses,

    Listens,

    /// <summary>No response: the host is down, or the network or a firewall drops packets.</summary>
    Unknown,
}

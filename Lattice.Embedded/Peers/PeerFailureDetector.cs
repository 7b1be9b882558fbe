using System.Collections.Concurrent;
using System.Net;
using Lattice.Core.Hosting;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Messaging;

namespace Lattice.Embedded.Peers;

/// <summary>
/// Detects immediately that a peer's process has terminated. The operating system then closes the process's connections and
/// ports. When a connection to a peer's host closes and the peer's port refuses a new connection, the process is gone. Its groups
/// can elect new leaders without waiting for the election timeout, and its grains can move without waiting for Orleans' probes.
/// If a connection closes for another reason, the port still accepts connections and nothing happens. A power failure closes no
/// connections; Raft's timeouts and the probes detect it.
/// </summary>
internal sealed partial class PeerFailureDetector(
    ILocalSiloDetails self,
    IPeerProcesses peers,
    SiloFailureDetector detector,
    PeerLinks links,
    ReplicaHost host,
    TimeProvider time,
    ILogger<PeerFailureDetector> logger
) : IConnectionMiddleware, ILifecycleParticipant<ISiloLifecycle>
{
    private const int Attempts = 4;

    // A silo that is declared dead terminates its process, so a firewall that refuses connections temporarily must not cause it.
    // The update of the membership table can fail, so it is attempted several times.
    private static readonly TimeSpan BeforeDeclaring = TimeSpan.FromSeconds(1);
    private const int Declarations = 5;

    // Longer than the connection attempts that other nodes use as checks. Checking back after those would never end.
    private static readonly TimeSpan ShortestConnection = 2 * SiloFailureDetector.ConnectTimeout;

    private readonly ConcurrentDictionary<int, bool> _underCheck = new();
    private readonly ConcurrentDictionary<int, PeerProcess> _gone = new();

    /// <summary>Checks all peers once after the start, since this node did not observe earlier closed connections.</summary>
    /// <inheritdoc/>
    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(PeerFailureDetector), ServiceLifecycleStage.Active + 1, _ =>
        {
            CheckPeers(static _ => true);
            return Task.CompletedTask;
        });

    /// <inheritdoc/>
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        EndPoint? remote = context.RemoteEndPoint;
        long began = time.GetTimestamp();
        try
        {
            await next(context).ConfigureAwait(false);
        }
        finally
        {
            if (remote is IPEndPoint { Address: { } address } && time.GetElapsedTime(began) >= ShortestConnection)
            {
                // An incoming connection does not identify the peer, so all peers on its host are checked.
                IPAddress theirs = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
                CheckPeers(silo => silo.Endpoint.Address.Equals(theirs));
            }
        }
    }

    private void CheckPeers(Func<PeerProcess, bool> isConcerned)
    {
        foreach ((int node, PeerProcess silo) in peers.Known)
        {
            if (
                !silo.Equals(SiloProcesses.ProcessOf(self.SiloAddress))
                && isConcerned(silo)
                && !silo.Equals(_gone.GetValueOrDefault(node))
                && _underCheck.TryAdd(node, true)
            )
            {
                _ = CheckAsync(node, silo);
            }
        }
    }

    private async Task CheckAsync(int node, PeerProcess silo)
    {
        try
        {
            for (int i = 0; i < Attempts; i++)
            {
                switch (await detector.ProbeAsync(silo.Endpoint).ConfigureAwait(false))
                {
                    case PortState.Refuses:
                        _gone[node] = silo;
                        links.Of(node).RecordSilence(SilenceCause.Refuses);
                        host.PeerDown(node);
                        LogGone(node, silo.Endpoint);
                        _ = DeclareDeadAsync(node, silo);
                        return;
                    case PortState.Unknown:
                        return;
                    default:
                        break;
                }
            }
        }
        catch (Exception e)
        {
            // This check is an optimization. Without it, Raft's timeouts detect the failure.
            LogCheckFailed(node, e);
        }
        finally
        {
            _underCheck.TryRemove(node, out _);
        }
    }

    /// <summary>Declares the silo dead so that its grains can be activated elsewhere.</summary>
    private async Task DeclareDeadAsync(int node, PeerProcess silo)
    {
        try
        {
            for (int i = 0; i < Declarations; i++)
            {
                await Task.Delay(BeforeDeclaring, time).ConfigureAwait(false);
                if (!await detector.IsGoneAsync(silo).ConfigureAwait(false))
                {
                    // The silo is reachable again, or already declared dead.
                    return;
                }

                if (await detector.IsGoneForMajorityAsync(silo).ConfigureAwait(false))
                {
                    await peers.DeclareDeadAsync(silo).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e)
        {
            LogNotDeclared(node, e);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Node {Node} has terminated: {Address} refuses connections. The groups that it led elect new leaders"
    )]
    private partial void LogGone(int node, IPEndPoint address);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The silo of node {Node} could not be declared dead. Orleans does so within seconds, when its probes fail"
    )]
    private partial void LogNotDeclared(int node, Exception exception);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not check whether node {Node} is running")]
    private partial void LogCheckFailed(int node, Exception exception);
}

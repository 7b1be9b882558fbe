using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Protocol.Requests;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lattice.Embedded.Connections;

/// <summary>
/// Limits the connections of one listener, in total, per remote address and per token, and closes those that send nothing. It runs
/// before all other connection handlers, including TLS.
/// </summary>
/// <param name="port">Port of the listener.</param>
/// <param name="limits">Limits of the node.</param>
/// <param name="log">Counts and logs rejections.</param>
/// <param name="silence">Timeout for the first byte.</param>
internal sealed class PortGuard(NodePort port, ConnectionLimits limits, ConnectionLog log, TimeSpan silence)
{
    private const int NetworkBytes = 8;

    // Further ones are closed without an answer.
    private const int MaxSurplusConnections = 256;

    private static readonly TimeSpan SurplusLifetime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, int> _open = [];
    private readonly FairShare _shares = new(limits.Of(port));
    private int _total;
    private int _surplus;

    /// <summary>Whether connections that no token or user has claimed in time are closed while the port is nearly full.</summary>
    public bool ClosesStrangers { get; init; }

    /// <summary>Addresses that may use the whole port, because they carry the connections of many callers.</summary>
    public IReadOnlyList<IPNetwork> Proxies { get; init; } = [];

    /// <summary>Handles a connection. Kestrel closes it when this method returns.</summary>
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        IPAddress remote = NetworkOf(context.RemoteEndPoint);
        if (Enter(remote, IsProxy(context.RemoteEndPoint), context.Features.Get<IConnectionSocketFeature>()?.Socket) is { } reason)
        {
            log.Refused(port, reason, context.RemoteEndPoint, limits);
            if (port == NodePort.Api && reason != RefusalReason.Descriptors)
            {
                await ExplainAsync(context, next, reason).ConfigureAwait(false);
            }

            return;
        }

        try
        {
            using var share = new ConnectionShare(
                _shares,
                owner => log.Refused(port, RefusalReason.Token, context.RemoteEndPoint, owner: owner),
                context.Abort
            );
            context.Features.Set(share);
            TimeSpan firstCheck = ClosesStrangers ? silence : Timeout.InfiniteTimeSpan;
            await using (new Timer(_ => CloseIfStranger(context, share), null, firstCheck, silence).ConfigureAwait(false))
            {
                if (await HasSpokenAsync(context).ConfigureAwait(false))
                {
                    await next(context).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            Leave(remote);
        }
    }

    /// <summary>Maps an IPv6 address to its /64 network, because a host can use all addresses of its network.</summary>
    private static IPAddress NetworkOf(EndPoint? remote)
    {
        IPAddress address = (remote as IPEndPoint)?.Address ?? IPAddress.None;
        if (address.IsIPv4MappedToIPv6)
        {
            return address.MapToIPv4();
        }

        if (address.AddressFamily == AddressFamily.InterNetwork || IPAddress.IsLoopback(address))
        {
            return address;
        }

        byte[] bytes = address.GetAddressBytes();
        bytes.AsSpan(NetworkBytes).Clear();
        return new IPAddress(bytes);
    }

    private bool IsProxy(EndPoint? remote) =>
        remote is IPEndPoint { Address: var address } && Proxies.Any(proxy => proxy.Contains(address));

    private async Task ExplainAsync(ConnectionContext context, ConnectionDelegate next, RefusalReason reason)
    {
        try
        {
            if (Interlocked.Increment(ref _surplus) <= MaxSurplusConnections)
            {
                context.Features.Set(new SurplusConnection(ConnectionLog.Explain(port, reason, limits)));
                await using (new Timer(_ => context.Abort(), null, SurplusLifetime, Timeout.InfiniteTimeSpan).ConfigureAwait(false))
                {
                    await next(context).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            Interlocked.Decrement(ref _surplus);
        }
    }

    private void CloseIfStranger(ConnectionContext context, ConnectionShare share)
    {
        bool isNearlyFull = Volatile.Read(ref _total) * 10L > limits.Of(port) * 9L;
        if (isNearlyFull && !share.IsClaimed)
        {
            log.Refused(port, RefusalReason.Unidentified, context.RemoteEndPoint);
            context.Abort();
        }
    }

    private RefusalReason? Enter(IPAddress remote, bool isProxy, Socket? socket)
    {
        if (socket is not null && limits.IsReserved(port, socket.Handle))
        {
            return RefusalReason.Descriptors;
        }

        int most = limits.Of(port);
        lock (_gate)
        {
            int ofRemote = _open.GetValueOrDefault(remote);
            if (_total >= most)
            {
                return RefusalReason.Port;
            }

            if (!isProxy && ofRemote >= Math.Max(most / 2, 1))
            {
                return RefusalReason.Address;
            }

            _open[remote] = ofRemote + 1;
            _total++;
        }

        log.Count(port, 1);
        return null;
    }

    private void Leave(IPAddress remote)
    {
        lock (_gate)
        {
            _total--;
            if (--_open[remote] == 0)
            {
                _open.Remove(remote);
            }
        }

        log.Count(port, -1);
    }

    /// <summary>Waits for the first byte without consuming it.</summary>
    private async ValueTask<bool> HasSpokenAsync(ConnectionContext context)
    {
        using var deadline = new CancellationTokenSource(silence);
        try
        {
            ReadResult read = await context.Transport.Input.ReadAsync(deadline.Token).ConfigureAwait(false);
            context.Transport.Input.AdvanceTo(read.Buffer.Start);
            return !read.Buffer.IsEmpty;
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            log.Refused(port, RefusalReason.Silent, context.RemoteEndPoint);
            return false;
        }
        catch (Exception e)
            when (e
                    is IOException
                        or ConnectionResetException
                        or ConnectionAbortedException
                        or ObjectDisposedException
                        or InvalidOperationException
            )
        {
            // The peer has disconnected, or this node is stopping.
            return false;
        }
    }
}

using System.Diagnostics.Metrics;
using System.Net;
using Lattice.Core.Telemetry;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Connections;

/// <summary>Reason why a node rejected or closed a connection.</summary>
internal enum RefusalReason
{
    /// <summary>The port has reached its limit.</summary>
    Port,

    /// <summary>The remote address has reached its limit.</summary>
    Address,

    /// <summary>The process has almost reached its open-file limit.</summary>
    Descriptors,

    /// <summary>The peer sent nothing.</summary>
    Silent,

    /// <summary>The peer did not identify itself.</summary>
    Unidentified,

    /// <summary>The peer did not read its replies.</summary>
    Unread,

    /// <summary>Requests and replies of all clients exceeded the limit of the node, and this client had the most.</summary>
    Memory,

    /// <summary>The client's token has its share of the port's connections.</summary>
    Token,
}

/// <summary>Counts open and rejected connections by port, and logs rejections at most once a second.</summary>
internal sealed partial class ConnectionLog
{
    private static readonly TimeSpan BetweenLines = TimeSpan.FromSeconds(1);

    private static readonly int Reasons = Enum.GetValues<RefusalReason>().Length;
    private static readonly int Ports = Enum.GetValues<NodePort>().Length;

    private readonly long[] _open = new long[Ports];
    private readonly long[] _refused = new long[Ports * Reasons];
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private long _lastLine;
    private long _leftOut;

    public ConnectionLog(LatticeMeter meter, TimeProvider time, ILogger<ConnectionLog> logger)
    {
        (_time, _logger) = (time, logger);
        meter.CreateObservableGauge("lattice_connections", Open, "{connection}", "Open connections by port: clients, nodes, http, api.");
        meter.CreateObservableCounter(
            "lattice_connections_refused_total",
            Refused,
            description: "Connections refused or closed by the node, by port and reason."
        );
    }

    /// <summary>Changes the number of open connections.</summary>
    public void Count(NodePort port, int change) => Interlocked.Add(ref _open[(int)port], change);

    public long CountRefused(NodePort port, RefusalReason reason) => Interlocked.Read(ref _refused[((int)port * Reasons) + (int)reason]);

    /// <summary>Counts and logs a rejected or closed connection.</summary>
    /// <param name="port">Port of the connection.</param>
    /// <param name="reason">Reason for the rejection.</param>
    /// <param name="remote">Address of the peer.</param>
    /// <param name="limits">Limits of the node; null if the reason is not a limit.</param>
    /// <param name="owner">The token or user that has its share of the connections.</param>
    public void Refused(NodePort port, RefusalReason reason, EndPoint? remote, ConnectionLimits? limits = null, string? owner = null)
    {
        Interlocked.Increment(ref _refused[((int)port * Reasons) + (int)reason]);
        long before;
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            if (_lastLine != 0 && _time.GetElapsedTime(_lastLine, now) < BetweenLines)
            {
                _leftOut++;
                return;
            }

            (before, _leftOut, _lastLine) = (_leftOut, 0, now);
        }

        LogRefused(remote, NameOf(port), Explain(port, reason, limits, owner), before);
    }

    public static string Explain(NodePort port, RefusalReason reason, ConnectionLimits? limits, string? owner = null) =>
        reason switch
        {
            RefusalReason.Silent => "it sent nothing within 10 s",
            RefusalReason.Unidentified =>
                "it did not identify itself within 10 s: by the greeting of a client, and by a valid token if [security] "
                    + "tokens_file is set",
            RefusalReason.Unread => "it did not read its replies, which fill the node's memory",
            RefusalReason.Memory => "requests and replies of all clients fill the node's memory, and it had the most",
            RefusalReason.Token => $"the {owner} has its share of the port's connections. {Remedy(port)}",
            RefusalReason.Descriptors =>
                $"the process may open {limits!.OpenFiles} files and reserves the last {limits!.Reserved} for its log, its "
                    + $"state and other nodes. {Remedy(port)}",
            RefusalReason.Address => $"its address has {limits!.Of(port) / 2} connections, which is half of the port's limit. "
                + (port == NodePort.Nodes ? "" : "If it is a proxy, add it to [network] proxies. ")
                + Remedy(port),
            _ => $"the port has {limits!.Of(port)} connections, which is its limit. {Remedy(port)}",
        };

    private static string Remedy(NodePort port) =>
        "'ss -tn' lists them. To allow more, raise the open-file limit (LimitNOFILE in the unit file, 'ulimit -n' in a "
        + $"shell){(port is NodePort.Clients or NodePort.Api ? " and [network] max_connections" : "")}";

    private static string NameOf(NodePort port) => port.ToString().ToLowerInvariant();

    private IEnumerable<Measurement<long>> Open()
    {
        foreach (NodePort port in Enum.GetValues<NodePort>())
        {
            yield return new Measurement<long>(
                Interlocked.Read(ref _open[(int)port]),
                new KeyValuePair<string, object?>("port", NameOf(port))
            );
        }
    }

    private IEnumerable<Measurement<long>> Refused()
    {
        foreach (NodePort port in Enum.GetValues<NodePort>())
        {
            foreach (RefusalReason reason in Enum.GetValues<RefusalReason>())
            {
                yield return new Measurement<long>(
                    Interlocked.Read(ref _refused[((int)port * Reasons) + (int)reason]),
                    new KeyValuePair<string, object?>("port", NameOf(port)),
                    new KeyValuePair<string, object?>("reason", reason.ToString().ToLowerInvariant())
                );
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Connection from {Remote} to the port for {Port} rejected or closed: {Why}. {Before} more since the last such line"
    )]
    private partial void LogRefused(EndPoint? remote, string port, string why, long before);
}

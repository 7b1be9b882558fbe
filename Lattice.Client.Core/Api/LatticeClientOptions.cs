using Lattice.Client.Core.Gateways;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.Logging;

namespace Lattice.Client;

/// <summary>Options of a <see cref="LatticeClient"/>.</summary>
public sealed class LatticeClientOptions
{
    internal const string DefaultName = "lattice";
    private const string DevelopmentName = "dev";

    private readonly Lock _naming = new();
    private string? _clusterName;

    /// <summary>
    /// Name of the cluster. Gateways of other clusters are not used. A cluster that you have not named needs none. If empty, the client
    /// takes the name that the first gateway reports.
    /// </summary>
    public string ClusterName
    {
        get => _clusterName ?? DefaultName;
        set => _clusterName = value ?? throw new ArgumentNullException(nameof(value));
    }

    /// <summary>
    /// Addresses (<c>host:port</c>) of gateways for the first connection. One is enough; the client then discovers the other
    /// members. With several, the client can also start while a node is down.
    /// </summary>
    public IList<string> Gateways { get; } = [];

    /// <summary>
    /// Timeout of a request, including all retries. Writes are retried for at most four minutes, because the cluster keeps an
    /// idle client's session for five.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a node may be silent before a request is retried through another node, about two election timeouts. The time is
    /// longer for large requests, and doubles with each retry. An attempt continues while bytes move on the connection, for
    /// example over a slow link. <see cref="RequestTimeout"/> bounds all attempts.
    /// </summary>
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Maximum number of commands or reads in one call.</summary>
    public int MaxBatchRequests { get; set; } = 256;

    /// <summary>Maximum size of the commands in one call, in bytes. A larger command is sent alone.</summary>
    public int MaxBatchBytes { get; set; } = 1 << 20;

    /// <summary>
    /// Maximum number of concurrent calls for one group. Requests that arrive during a call form the next batch. Another
    /// concurrent call starts when a full batch is waiting, or at intervals if every call takes 10 ms or more.
    /// </summary>
    public int CallsPerGroup { get; set; } = 8;

    /// <summary>Maximum number of queued requests for one group. Further requests wait for space in the queue.</summary>
    public int MaxWaitingRequests { get; set; } = 10_000;

    /// <summary>Access token, as created by <c>lattice token create</c>. Null if the cluster does not use tokens.</summary>
    public string? Token { get; set; }

    /// <summary>Certificate files. Null if the cluster does not use TLS.</summary>
    public LatticeTls? Tls { get; set; }

    /// <summary>
    /// Whether the host's start waits until a client of <c>AddLatticeClient</c> is connected, and fails if no gateway
    /// answers within <see cref="RequestTimeout"/> or the cluster rejects the client. Default: the client connects on first use.
    /// </summary>
    public bool ConnectOnStart { get; set; }

    /// <summary>Receives the log of the connections; null to disable logging.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>How long a request may wait behind others. It needs the rest of its time for the cluster.</summary>
    internal TimeSpan LongestQueueing => 0.9 * RequestTimeout;

    internal ClientRuntime Runtime { get; init; } = ClientRuntime.Default;

    /// <summary>Whether the client also uses the members that <see cref="Gateways"/> lacks. Off in tests of one node.</summary>
    internal bool DiscoversGateways { get; init; } = true;

    /// <summary>Sets the cluster's name from a gateway's greeting, unless it is already set.</summary>
    /// <param name="told">The reported name; empty if the node's version does not report it.</param>
    /// <returns>The cluster's name.</returns>
    internal string AdoptName(string told)
    {
        lock (_naming)
        {
            return ClusterName =
                _clusterName is null && told == DevelopmentName ? told
                : ClusterName.Length > 0 ? ClusterName
                : told.Length > 0 ? told
                : DefaultName;
        }
    }

    /// <summary>Checks the options.</summary>
    /// <exception cref="ArgumentException">An option is missing or invalid.</exception>
    public void Validate()
    {
        if (Gateways.Count == 0)
        {
            throw new ArgumentException(
                "No gateway is configured. Add the host:port of at least one node's gateway to Gateways.",
                nameof(Gateways)
            );
        }

        if (Gateways.FirstOrDefault(g => !HasPort(g)) is { } incomplete)
        {
            throw new ArgumentException(
                $"The gateway '{incomplete}' has no port. Write host:port, such as 10.0.0.1:30001.",
                nameof(Gateways)
            );
        }

        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(RequestTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(AttemptTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBatchRequests, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBatchBytes, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(CallsPerGroup, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxWaitingRequests, 1);
    }

    /// <summary>Adds the gateways of a text such as <c>host:port,host:port</c>.</summary>
    internal void AddGateways(string gateways)
    {
        foreach (string gateway in gateways.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            Gateways.Add(gateway);
        }
    }

    private static bool HasPort(string gateway) => NetworkAddress.TryParse(gateway) is not null;
}

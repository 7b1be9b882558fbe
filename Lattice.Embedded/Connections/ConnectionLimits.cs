namespace Lattice.Embedded.Connections;

internal enum NodePort
{
    /// <summary>Gateway for clients.</summary>
    Clients,

    /// <summary>Silo port for other nodes.</summary>
    Nodes,

    /// <summary>HTTP endpoint for the status page, metrics and health checks.</summary>
    Http,

    /// <summary>The HTTP API for records.</summary>
    Api,
}

/// <summary>
/// Limits the connections of each port. They share the process's open-file limit with the log, the state and outgoing
/// connections, which must always be able to open another file.
/// </summary>
/// <param name="OpenFiles">Open-file limit of the process.</param>
/// <param name="InUse">Number of open files before the first connection.</param>
/// <param name="MaxClients">Maximum number of client connections.</param>
internal sealed record ConnectionLimits(int OpenFiles, int InUse, int MaxClients)
{
    private const int MaxReserved = 1024;
    private const int MaxNodes = 4096;
    private const int MaxHttp = 200;

    /// <summary>File descriptors that client and HTTP connections leave to the rest of the node.</summary>
    public int Reserved => Math.Min(Free / 2, MaxReserved);

    private int Free => Math.Max(OpenFiles - InUse, 0);

    /// <summary>Returns the maximum number of connections of a port. An address that is no proxy may use half of them.</summary>
    public int Of(NodePort port) =>
        port switch
        {
            NodePort.Clients or NodePort.Api => Math.Min(Free / 2, MaxClients),
            NodePort.Nodes => Math.Min(Free / 4, MaxNodes),
            _ => Math.Min(Free / 4, MaxHttp),
        };

    /// <summary>
    /// Whether a new connection with this descriptor uses the reserve, which is only for other nodes. The system assigns the
    /// lowest free number, so all lower ones are in use.
    /// </summary>
    public bool IsReserved(NodePort port, long descriptor) => port != NodePort.Nodes && descriptor >= OpenFiles - Reserved;
}

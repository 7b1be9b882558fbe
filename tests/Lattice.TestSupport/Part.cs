namespace Lattice.TestSupport;

/// <summary>The parts of the full tier. <c>.ci/run</c> reads them from this file, and starts them in this order: long ones first.</summary>
public enum Part
{
    /// <summary>Fixed seeds, those that have failed, and the defects that the simulator has to find.</summary>
    Simulator,

    /// <summary>Binaries, clients and data of former releases.</summary>
    Upgrade,

    /// <summary>Splits, merges and moves, by an operator and automatically.</summary>
    Scaling,

    /// <summary>Backups and restores.</summary>
    Restore,

    /// <summary>Orleans applications, embedded nodes and Aspire.</summary>
    Applications,

    /// <summary>The packages, in applications outside the checkout.</summary>
    Packages,

    /// <summary>The continuous archive, in a directory, S3 and Azure, and restores from it.</summary>
    Archive,

    /// <summary>A standby that follows an archive, and takes over.</summary>
    Standby,

    /// <summary>The mirror in PostgreSQL, and the commands that correct a grain.</summary>
    Mirror,

    /// <summary>etcd's own server and clients.</summary>
    Etcd,

    /// <summary>Added and removed nodes, leadership, lost majorities, membership databases.</summary>
    Membership,

    /// <summary>Drills, tampered data and scrubs.</summary>
    Verification,

    /// <summary>Tokens, TLS, fuzzed bytes and misbehaving clients.</summary>
    Security,

    /// <summary>Two versions of an application through deployments and restores, with each supported minor version of Orleans.</summary>
    Deployments,

    /// <summary>Setups and health checks of the manual, and the files of <c>deploy</c>.</summary>
    Procedures,

    /// <summary>The Helm chart, and the procedures for its pods.</summary>
    Kubernetes,

    /// <summary>A cluster's life with hundreds of megabytes, volumes that records have filled, and slow disks.</summary>
    Size,

    /// <summary>Clusters that grow to six nodes, lose one, and shrink.</summary>
    Growth,

    /// <summary>The command line on a running node, bad input, logs and host names.</summary>
    Commands,

    /// <summary>Killed and paused nodes under writes, locks and watches.</summary>
    Failover,

    /// <summary>Metrics, alerts, traces and the status page.</summary>
    Monitoring,

    /// <summary>The HTTP API with curl, Python and Node.js, over lost nodes.</summary>
    Http,

    /// <summary>Hanging nodes, full disks and failed syncs.</summary>
    Incidents,

    /// <summary>All procedures of the manual in turn, on one cluster.</summary>
    Year,

    /// <summary>Quick tests that need Linux: its system calls, <c>/proc</c>, symbolic links, and more loopback addresses.</summary>
    Linux,

    /// <summary>The binary and samples for Windows, under Wine.</summary>
    Windows,

    /// <summary>The binary as a release has it.</summary>
    Release,
}

namespace Lattice.TestSupport;

/// <summary>The parts of the full tier. <c>.ci/run</c> reads their names from this file, and runs one with <c>full restore</c>.</summary>
public enum Part
{
    /// <summary>Many seeds, and the defects that the simulator has to find.</summary>
    Simulator,

    /// <summary>The command line on a running node, bad input, logs and host names.</summary>
    Commands,

    /// <summary>Killed and paused nodes under writes, locks and watches.</summary>
    Failover,

    /// <summary>Added and removed nodes, leadership, lost majorities, membership databases.</summary>
    Membership,

    /// <summary>Splits, merges and moves, by an operator and automatically.</summary>
    Scaling,

    /// <summary>Clusters that grow to six nodes, lose one, and shrink.</summary>
    Growth,

    /// <summary>A cluster's life with hundreds of megabytes, volumes that records have filled, and slow disks.</summary>
    Size,

    /// <summary>Backups and restores.</summary>
    Restore,

    /// <summary>The continuous archive, in a directory, S3 and Azure, and restores from it.</summary>
    Archive,

    /// <summary>Drills, tampered data and scrubs.</summary>
    Verification,

    /// <summary>Tokens, TLS, fuzzed bytes and misbehaving clients.</summary>
    Security,

    /// <summary>Metrics, alerts, traces and the status page.</summary>
    Monitoring,

    /// <summary>etcd's own server and clients.</summary>
    Etcd,

    /// <summary>The HTTP API with curl, Python and Node.js, over lost nodes.</summary>
    Http,

    /// <summary>Orleans applications, embedded nodes and Aspire.</summary>
    Applications,

    /// <summary>Two versions of an application through deployments and restores, with each supported minor version of Orleans.</summary>
    Deployments,

    /// <summary>The planned procedures of the manual, and the files of <c>deploy</c>.</summary>
    Procedures,

    /// <summary>The Helm chart, and the procedures for its pods.</summary>
    Kubernetes,

    /// <summary>The manual's responses to incidents, and full disks.</summary>
    Incidents,

    /// <summary>All procedures of the manual in turn, on one cluster.</summary>
    Year,

    /// <summary>Binaries, clients and data of former releases.</summary>
    Upgrade,

    /// <summary>The packages, in applications outside the checkout.</summary>
    Packages,

    /// <summary>Quick tests that need Linux: its system calls, <c>/proc</c>, symbolic links, and more loopback addresses.</summary>
    Linux,

    /// <summary>The binary and samples for Windows, under Wine.</summary>
    Windows,

    /// <summary>The binary as a release has it.</summary>
    Release,
}

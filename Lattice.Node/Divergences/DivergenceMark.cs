using Lattice.Core.Disk;
using Lattice.Core.Reports;

namespace Lattice.Node.Divergences;

/// <summary>The divergence report in a node's data directory. It keeps the node from starting until the divergence is cleared.</summary>
public sealed class DivergenceMark(NodeSettings settings, IDisk disk)
{
    private const string IfOthersServe = " if they have a quorum without it";

    private readonly string _data = settings.Storage.DataDirectory;

    internal string ReportPath => Path.Combine(_data, DivergenceReportFile.FileName);

    public bool Exists => disk.Exists(ReportPath);

    /// <summary>
    /// Whether the report exists and the node has a log. An operator who deleted the log has cleared the divergence, because the
    /// diverged state cannot be replayed.
    /// </summary>
    public bool IsUncleared => Exists && disk.List(Path.Combine(_data, "wal")).Any(name => name.EndsWith(".wal", StringComparison.Ordinal));

    /// <summary>Returns null if the report is missing or unreadable.</summary>
    public DivergenceReport? Read() => DivergenceReportFile.TryRead(disk, ReportPath, out DivergenceReport? report, out _) ? report : null;

    /// <summary>Moves the data and the report aside. The caller has locked the data directory, and nothing in it is open.</summary>
    /// <param name="who">For the audit trail.</param>
    /// <param name="withSnapshots">False: the snapshot files stay, because they may come from a healthy node.</param>
    /// <returns>The folder that keeps the data.</returns>
    internal string Clear(string who, DateTimeOffset now, bool withSnapshots = true)
    {
        var cleared = ClearedDivergence.Of(settings, Read(), who, now);

        // After a crash, the first attempt has the right name and time.
        if (ClearedDivergence.Read(disk, _data)?.Id != cleared.Id)
        {
            cleared.Write(disk, _data);
        }

        return new DivergedData(disk, _data).MoveAside(now, withSnapshots);
    }

    /// <summary>Returns why the node does not start, with the remedy.</summary>
    internal string DescribeRemedy() =>
        $"Node {settings.Node} stopped after a state divergence and does not start until the divergence is cleared. The report "
        + $"is {ReportPath}; 'lattice admin analyze {ReportPath}' explains it. "
        + $"Correct the cause. Then {Remedy()}. Nothing was changed.";

    /// <summary>A node in an application has no file from which the commands could learn its directory.</summary>
    internal bool HasConfigurationFile => disk.Exists(settings.File);

    /// <summary>Returns how an operator replaces the node's data, to follow "Then".</summary>
    internal string Remedy() => settings.Cluster.Peers.Count > 1 ? RemedyWithPeers() : RemedyOfOnlyNode();

    private string RemedyOfOnlyNode() =>
        HasConfigurationFile
            ? $"restore a backup with 'lattice restore {settings.Node} FILE', because no other node has the data"
            : "restore a backup with LatticeBackup.RestoreAsync, because no other node has the data";

    private string RemedyWithPeers() =>
        HasConfigurationFile
            ? $"restore a backup with 'lattice restore {settings.Node} FILE', or let the node copy all "
                + $"data from the other nodes with 'lattice admin clear-divergence {settings.Node} --yes'{IfOthersServe}"
            : "let the node copy all data from the other nodes with 'lattice admin clear-divergence "
                + $"{settings.Node} --data-dir {_data} --yes'{IfOthersServe}";
}

/// <summary>The node has an uncleared divergence. The message contains the remedy.</summary>
public sealed class UnclearedDivergenceException(string message) : Exception(message)
{
    /// <summary>Whether this start detected the divergence.</summary>
    public bool IsNew { get; init; }

    /// <summary>Whether a later start can rebuild the node without an operator.</summary>
    public bool RebuildsLater { get; init; }
}

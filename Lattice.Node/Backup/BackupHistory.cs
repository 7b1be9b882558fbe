using System.Diagnostics.Metrics;
using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Backup;

/// <summary>
/// Records the backups of this node. Each backup is an operation in the cluster's journal, which reads its progress here. A small
/// file keeps the time of the last success so that the metric survives a restart. Backups work without this record.
/// </summary>
internal sealed partial class BackupHistory
{
    private const string FileName = "last-backup";
    private const int Remembered = 16;
    private const int Attempts = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly NodeInfo _node;
    private readonly IOperations _operations;
    private readonly TimeProvider _time;
    private readonly ILogger<BackupHistory> _logger;
    private readonly IDisk _disk;
    private readonly string _file;
    private readonly Lock _gate = new();
    private readonly Queue<(Guid Id, NodeTask Task)> _ended = new();
    private long _lastSuccess;

    /// <summary>Reads the time of the last successful backup.</summary>
    public BackupHistory(
        NodeInfo node,
        ReplicaHost host,
        IOperations operations,
        LatticeMeter meter,
        TimeProvider time,
        ILogger<BackupHistory> logger
    )
    {
        (_node, _disk, _operations, _time, _logger) = (node, host.Disk, operations, time, logger);
        _file = Path.Combine(node.DataDirectory, FileName);
        _lastSuccess = ReadLastSuccess();
        meter.CreateObservableGauge(
            "lattice_backup_last_success_timestamp_seconds",
            LastSuccess,
            description: "Unix time of the last successful backup of this node. Absent if none is known."
        );
    }

    /// <summary>Adds a started backup to the cluster's journal in the background.</summary>
    public void RecordStart(Guid id, string who) => _ = Task.Run(() => JournalAsync(id, who));

    /// <summary>Records the end of a backup.</summary>
    /// <param name="id">Id of the backup.</param>
    /// <param name="bytes">Bytes sent to the client.</param>
    /// <param name="failure">Reason for a failure; null on success.</param>
    public void RecordEnd(Guid id, long bytes, string? failure)
    {
        var facts = new Dictionary<string, string>(StringComparer.Ordinal) { ["bytes"] = bytes.ToString(CultureInfo.InvariantCulture) };
        lock (_gate)
        {
            _ended.Enqueue((id, new NodeTask(IsDone: true, failure, bytes, facts)));
            if (_ended.Count > Remembered)
            {
                _ended.Dequeue();
            }
        }
    }

    /// <summary>Sets the time of the last backup. One that is partial or outdated must not silence the alert.</summary>
    public void RecordSuccess() => Succeeded(_time.GetUtcNow().ToUnixTimeSeconds());

    /// <summary>Returns the result of a backup; null if it is running or unknown.</summary>
    public NodeTask? Find(Guid id)
    {
        lock (_gate)
        {
            foreach ((Guid known, NodeTask task) in _ended)
            {
                if (known == id)
                {
                    return task;
                }
            }
        }

        return null;
    }

    private IEnumerable<Measurement<double>> LastSuccess() =>
        Interlocked.Read(ref _lastSuccess) is var known and > 0 ? [new Measurement<double>(known)] : [];

    private async Task JournalAsync(Guid id, string who)
    {
        var request = new OperationRequest
        {
            Id = id,
            Kind = OperationKind.Backup,
            Node = _node.Node,
            Who = who,
            Title = string.Create(CultureInfo.InvariantCulture, $"backup {_node.Node}"),
        };
        string why = "";
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            try
            {
                OperationReport report = await _operations.StartAsync(request);
                if (report.Refusal is null)
                {
                    return;
                }

                // The journal may not have registered the end of an earlier backup whose client disconnected.
                why = report.Refusal;
            }
            catch (Exception e) when (UnansweredCall.Is(e))
            {
                why = e.Message;
            }

            await Task.Delay(Pause, _time);
        }

        LogNotJournaled(who, why);
    }

    private void Succeeded(long at)
    {
        Interlocked.Exchange(ref _lastSuccess, at);
        try
        {
            _disk.ReplaceText(_file, at.ToString(CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotRemembered(_file, e.Message);
        }
    }

    private long ReadLastSuccess()
    {
        try
        {
            return long.TryParse(_disk.ReadText(_file, maxBytes: 20), NumberStyles.None, CultureInfo.InvariantCulture, out long at)
                ? at
                : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotRemembered(_file, e.Message);
            return 0;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The backup for {Who} is missing in the history of operations: {Reason} The backup itself continues"
    )]
    private partial void LogNotJournaled(string who, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The time of the last backup cannot be kept across restarts: {File}: {Reason}")]
    private partial void LogNotRemembered(string file, string reason);
}

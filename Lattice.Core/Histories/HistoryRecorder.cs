using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Histories;

/// <summary>Keeps the history in a record of the system group, and gives a cluster its first one. Runs in that group's loop.</summary>
internal sealed class HistoryRecorder(NodeHistory own, ClusterRecords records, IGroupWriter writer, NodeDevices devices)
{
    private static readonly byte[] Key = Encoding.UTF8.GetBytes(History.Key);

    private ulong _revision;
    private ulong _recordedId;
    private volatile bool _inFlight;

    /// <summary>Whether a snapshot of the system group would name the node's history. Any thread.</summary>
    public bool IsRecorded => Volatile.Read(ref _recordedId) == own.Id;

    public void Read(StateMachine system)
    {
        ulong revision = system.Records.ReadToWrite(Key).Revision;
        if (revision != _revision && SystemRecord.Read(system, History.Key, static value => History.Decode(value)) is { } recorded)
        {
            _revision = revision;
            own.UseRecorded(recorded);
            Volatile.Write(ref _recordedId, recorded.Id);
        }
    }

    public void Tick(ReplicaLoop system)
    {
        if (_inFlight || own.IsChanging)
        {
            return;
        }

        History present = own.Own ?? History.FirstOf(records.Catalog.ClusterId);
        if (own.Own is null || !IsRecorded)
        {
            Record(present, system);
        }
        else if (own.Rival is { } rival && rival.Ends(present.Id) && records.PausedHistory != present.Id)
        {
            RecordContinuation(present, rival, system.State);
        }
    }

    private void Record(History present, ReplicaLoop system)
    {
        if (system.Raft.Role == RaftRole.Leader)
        {
            _inFlight = true;
            Condition isUnchanged = SystemRecordBatch.IsUnchanged(Key, _revision);
            system.Write(SystemRecordBatch.Write(Key, present.Encode(), isUnchanged), _ => _inFlight = false);
        }
    }

    /// <summary>
    /// The commit proves the majority, and chooses one continuation among those of all nodes. A pause holds only in its own history, so
    /// the continuation must not follow one.
    /// </summary>
    private void RecordContinuation(History present, History rival, StateMachine system)
    {
        uint[] groups = [SystemCatalog.Group, .. records.Catalog.Groups.Select(group => group.Id)];
        ulong nowMs = (ulong)devices.Time.GetUtcNow().ToUnixTimeMilliseconds();
        History next = present.ContinueBeside(rival, records.Members, groups, nowMs, devices.Random);
        Command change = SystemRecordBatch.Change(
            Key,
            next.Encode(),
            SystemRecordBatch.IsUnchanged(Key, _revision),
            SystemRecordBatch.IsUnchanged(SystemKeys.Pause, system.Records.ReadToWrite(SystemKeys.Pause).Revision)
        );
        _inFlight = true;
        writer.Write(SystemCatalog.Group, WriteBatch.Encode([change with { Step = TransactionStep.Execute }]), _ => _inFlight = false);
    }
}

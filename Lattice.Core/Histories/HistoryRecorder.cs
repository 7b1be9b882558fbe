using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.State;

namespace Lattice.Core.Histories;

/// <summary>Keeps the history in a record of the system group, and gives a cluster its first one. Runs in that group's loop.</summary>
internal sealed class HistoryRecorder(NodeHistory own)
{
    private static readonly byte[] Key = Encoding.UTF8.GetBytes(History.Key);

    private ulong _revision;
    private ulong _recordedId;
    private bool _inFlight;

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

    public void Tick(ReplicaLoop system, ulong cluster)
    {
        bool isDue = own.Own is null || !IsRecorded;
        if (isDue && !_inFlight && system.Raft.Role == RaftRole.Leader)
        {
            _inFlight = true;
            byte[] value = (own.Own ?? History.FirstOf(cluster)).Encode();
            system.Write(SystemRecordBatch.Write(Key, value, SystemRecordBatch.IsUnchanged(Key, _revision)), _ => _inFlight = false);
        }
    }
}

using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replay;

/// <summary>The state of all groups at one moment, proven by the cluster's digests. It lives in a scratch engine.</summary>
public sealed class RestoredState : IDisposable
{
    private readonly IReadOnlyList<GroupSnapshot> _groups;
    private readonly IDisposable _engine;

    internal RestoredState(SnapshotFileInfo info, IReadOnlyList<GroupSnapshot> groups, IDisposable engine) =>
        (Info, _groups, _engine) = (info, groups, engine);

    /// <summary>Its time is the moment that was reached.</summary>
    public SnapshotFileInfo Info { get; }

    /// <summary>Which groups have which slots.</summary>
    public SlotCoverage Coverage => SlotCoverage.Of(_groups);

    public required int Timeline { get; init; }

    /// <summary>Number of the entries that were executed after the snapshot.</summary>
    public long Entries { get; init; }

    public IEnumerable<(uint Group, LogPosition Applied, UInt128 Digest)> Groups =>
        _groups.Select(group => (group.Group, group.Metadata.Position, group.Header.Meta.Digest));

    /// <inheritdoc cref="SnapshotFileWriter.Parts"/>
    public IEnumerable<ReadOnlyMemory<byte>> Parts() => SnapshotFileWriter.Parts(Info, _groups);

    /// <summary>Reads every row, and compares their hashes with the digests. <see cref="Parts"/> does that too.</summary>
    public void CheckRecords()
    {
        foreach (GroupSnapshot group in _groups)
        {
            StateCheck.Run(group, DivergencePhase.Snapshot);
        }
    }

    /// <inheritdoc cref="RestorableRecords.Read"/>
    public IEnumerable<SnapshotRecord> Records(byte[] prefix) => RestorableRecords.Read(Stored, prefix);

    public void Dispose()
    {
        foreach (GroupSnapshot group in _groups)
        {
            group.Dispose();
        }

        _engine.Dispose();
    }

    private IEnumerable<SnapshotRecord> Stored(byte[] prefix)
    {
        SlotCoverage coverage = Coverage;
        foreach (GroupSnapshot group in _groups.Where(group => group.Group != 0))
        {
            SlotSet? held = coverage.HeldBy(group.Group);
            using IStateCursor cursor = group.RecordsFrom(prefix);
            while (cursor.Next() && cursor.Key[StateKeys.PrefixSize..].StartsWith(prefix))
            {
                byte[] key = cursor.Key[StateKeys.PrefixSize..].ToArray();
                if (key.Length > 0 && held?.Contains(SlotHash.SlotOf(key)) != false)
                {
                    yield return StateRecord.IsSound(group.Group, key, cursor.Value)
                        ? new SnapshotRecord(key, new StateRecord(cursor.Value.ToArray()))
                        : throw new IOException(
                            "A record has changed in the scratch folder. Check the memory and the disk of this machine."
                        );
                }
            }
        }
    }
}

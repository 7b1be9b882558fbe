using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replication;

/// <summary>
/// Keeps clients away from a group while a standby may take its place (<c>docs/internals/standby.md</c>). The pause is a record of the
/// group, so it holds for every later leader. Used by the replica's loop.
/// </summary>
internal sealed class PauseGate(StateMachine state, IReplicaContext context)
{
    private static readonly byte[] EmptyRead = QueryBatch.EncodeGets([]);

    private readonly ParsedCommand _command = new();
    private bool _wasPaused;

    public bool IsPaused => state.SystemRecords.PausedHistory is not 0 and var history && context.HasHistory(history);

    /// <summary>Whether new writes need <see cref="Admits"/>.</summary>
    public bool HoldsWrites => IsPaused || (context.AwaitsArchive && !IsSystemGroup);

    private bool IsSystemGroup => state.Group == SystemCatalog.Group;

    /// <summary>Returns true once for each pause of a data group. The reads that wait then must not see what follows it.</summary>
    public bool HasJustBegun()
    {
        (bool before, _wasPaused) = (_wasPaused, IsPaused);
        return _wasPaused && !before && !IsSystemGroup;
    }

    /// <summary>An empty read only confirms the leader, which the archiver needs.</summary>
    public bool RefusesRead(ReadOnlySpan<byte> batch) => HoldsWrites && !IsSystemGroup && !batch.SequenceEqual(EmptyRead);

    /// <summary>Whether a write is the nodes' own bookkeeping, which no client misses on the standby.</summary>
    public bool Admits(ReadOnlySpan<byte> batch) => IsSystemGroup ? !OperatorRecords.AreIn(batch) : IsOfArchiver(batch);

    private bool IsOfArchiver(ReadOnlySpan<byte> batch) =>
        WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader)
        && reader.Count == 1
        && reader.TryRead(_command)
        && _command.Operations is [var only]
        && SystemKeys.KindOf(batch[only.Key]) is SystemKind.Pause or SystemKind.Barrier;
}

using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replay;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;
using Lattice.Node.Backup;
using Lattice.Node.Hosting;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>Gives the archiver, on any node, the entries and snapshots of the groups that this node leads.</summary>
internal sealed class ArchiveSource(NodeInfo node, ReplicaHost host, ArchiveState state, BackgroundWork background, TimeProvider time)
    : IAsyncDisposable
{
    private Opened? _opened;

    public async ValueTask<ReadOnlyMemory<byte>> ReadLogsAsync(ReadOnlyMemory<byte> encoded) =>
        LogSliceCodec.Encode(await LogReader.ReadAsync(host, Accept(encoded).Cursors));

    /// <summary>
    /// Like <see cref="ReadLogsAsync"/>, but a slice is current if it has all writes that were acknowledged before this call.
    /// </summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadConfirmedLogsAsync(ReadOnlyMemory<byte> encoded)
    {
        LogRequest request = Accept(encoded);

        // A leader that has applied an entry of its term has applied all that were acknowledged.
        Dictionary<uint, LogPosition> applied = host.Status()
            .Replicas.Where(replica => replica.Role == RaftRole.Leader && replica.Applied.Term == replica.Term)
            .ToDictionary(replica => replica.Group, replica => replica.Applied);
        Dictionary<uint, LogCursor> led = request.Cursors.Where(cursor => applied.ContainsKey(cursor.Group)).ToDictionary(c => c.Group);
        LogSlice[] slices = await ReadAsync(led.Keys) ? await LogReader.ReadAsync(host, led.Values) : [];
        return LogSliceCodec.Encode([.. slices.Where(slice => slice.Term == applied[slice.Group].Term).Select(Confirm)]);

        LogSlice Confirm(LogSlice slice)
        {
            ulong reached = led[slice.Group].Collected.Index + (ulong)slice.Entries.Count;
            return slice.End != SliceEnd.Lacking && reached >= applied[slice.Group].Index ? slice with { End = SliceEnd.Current } : slice;
        }
    }

    /// <summary>Takes a snapshot in place of the former one. It has no groups if this node leads none, or is not sure of that.</summary>
    public async ValueTask<BackupTicket> OpenSnapshotAsync(ulong id)
    {
        uint[] led = [.. host.Status().Replicas.Where(replica => replica.Role == RaftRole.Leader).Select(replica => replica.Group)];
        if (led.Length == 0 || !await ReadAsync(led) || await host.Administration.TakeSnapshotAsync() is not { } snapshot)
        {
            return new BackupTicket();
        }

        snapshot.Retain(led);
        var ticket = new BackupTicket
        {
            Cluster = node.ClusterName,
            Groups = snapshot
                .Groups.Select(g => new BackupGroup(g.Group, g.Metadata.Position.Index, g.Metadata.Position.Term, true))
                .ToArray(),
            Layouts = snapshot.Groups.Select(group => snapshot.Coverage.Layouts[group.Group]).ToArray(),
        };
        await ReplaceAsync(new Opened(id, new BackupStream(Guid.Empty, snapshot, background, time, host.ReportFatal)));

        // A read is answered when another replica has confirmed the state.
        return await ReadAsync(led) ? ticket : new BackupTicket();
    }

    public ValueTask<BackupPart> ReadSnapshotAsync(ulong id, long number) =>
        Find(id)?.ReadAsync(number) ?? ValueTask.FromResult(new BackupPart([], IsLast: true, $"Node {node.Node} has closed the snapshot."));

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ReplaceAsync(null);

    private LogRequest Accept(ReadOnlyMemory<byte> encoded)
    {
        LogRequest request = LogRequest.Decode(encoded.Span);
        host.Archived = request.Cursors.ToDictionary(cursor => cursor.Group, cursor => cursor.Archived);
        (state.NewestMs, state.VerifiedMs) = (request.NewestMs, request.VerifiedMs);
        Find(request.Snapshot)?.KeepOpen();
        return request;
    }

    private BackupStream? Find(ulong id) => Volatile.Read(ref _opened) is { } opened && opened.Id == id ? opened.Stream : null;

    private ValueTask ReplaceAsync(Opened? next) => Interlocked.Exchange(ref _opened, next)?.Stream.DisposeAsync() ?? default;

    private async Task<bool> ReadAsync(IEnumerable<uint> groups) =>
        Array.TrueForAll(
            await Task.WhenAll(groups.Select(group => host.QueryAsync(group, QueryBatch.EncodeGets([]), linearizable: true))),
            static read => read.Kind == OutcomeKind.Done
        );

    private sealed record Opened(ulong Id, BackupStream Stream);
}

using System.Buffers;
using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;

namespace Lattice.Node.Archiving;

/// <summary>A consistent snapshot of all groups that is open on their leaders' nodes.</summary>
internal sealed class ClusterCapture(ArchivedCluster cluster, ulong id, IReadOnlyList<(int Node, BackupTicket Ticket)> sources)
{
    private const int PartBytes = 8 << 20;

    public ulong Id => id;

    /// <summary>It has every write that was acknowledged before this time.</summary>
    public ulong BeganMs { get; private init; }

    public ulong TakenMs { get; } = cluster.NowMs;

    public ImmutableSortedDictionary<uint, LogPosition> Positions =>
        sources
            .SelectMany(source => source.Ticket.Groups)
            .ToImmutableSortedDictionary(group => group.Group, group => new LogPosition(group.AppliedIndex, group.Term));

    /// <summary>Returns null if a group has no leader, slots change their group, or a backup takes its snapshots just now.</summary>
    public static Task<ClusterCapture?> TryOpenAsync(ArchivedCluster cluster, SnapshotBarrier barrier)
    {
        (ulong id, ulong beganMs) = (cluster.NewId(), cluster.NowMs);
        uint[] groups = [.. cluster.Catalog.Groups.Select(group => group.Id)];
        return barrier.RunAsync(groups, id, async () =>
        {
            (int Node, BackupTicket Ticket)[] sources =
            [
                .. (await cluster.AskAllAsync(peer => peer.ArchiveOpen(id)))
                    .Where(source => source.Answer?.Groups.Count > 0)
                    .Select(source => (source.Node, source.Answer!)),
            ];
            (uint Group, byte[] Layout)[] found = [.. sources.SelectMany(s => s.Ticket.Groups.Select(g => g.Group).Zip(s.Ticket.Layouts))];
            return
                found.Select(group => group.Group).Order().SequenceEqual(groups.Prepend(0U))
                && new SlotCoverage(found.ToDictionary()).IsWhole
                ? new ClusterCapture(cluster, id, sources) { BeganMs = beganMs }
                : null;
        });
    }

    /// <summary>Reads the nodes one after another, and writes their groups as the parts of one snapshot file.</summary>
    /// <param name="next">A segment such that the earlier ones were complete before the capture.</param>
    /// <exception cref="IOException">The target or a node has failed.</exception>
    public async Task<(SnapshotName Name, SnapshotManifest Manifest)> UploadAsync(Timeline timeline, long next, long loggedBytes)
    {
        var name = new SnapshotName(TakenMs, next);
        var manifest = new SnapshotManifest(0, 0, loggedBytes);
        var part = new ArrayBufferWriter<byte>();
        var info = new SnapshotFileInfo(0, TakenMs, 0, timeline.Header.ClusterId, timeline.Header.ClusterName);
        var file = new SnapshotFileBuilder(info, bytes => part.Write(bytes));
        foreach ((int node, BackupTicket ticket) in sources)
        {
            await file.AddFileAsync(ReadAsync(node), ticket.Groups.Count);
        }

        file.Finish();
        await AddPartAsync();
        Require(await timeline.CompleteAsync(name, manifest));
        return (name, manifest);

        async IAsyncEnumerable<byte[]> ReadAsync(int node)
        {
            BackupPart? read = null;
            for (long number = 0; read?.IsLast != true; number++)
            {
                read = await cluster.ReadSnapshotAsync(node, id, number);
                if (read is not { Failure: null })
                {
                    throw new IOException($"The snapshot of node {node} was interrupted.");
                }

                foreach (byte[] piece in read.Pieces)
                {
                    yield return piece;
                }

                if (part.WrittenCount >= PartBytes)
                {
                    await AddPartAsync();
                }
            }
        }

        async Task AddPartAsync()
        {
            Require(await timeline.AddPartAsync(name, manifest.Parts, part.WrittenSpan));
            manifest = manifest with { Parts = manifest.Parts + 1, Bytes = manifest.Bytes + part.WrittenCount };
            part.ResetWrittenCount();
        }
    }

    private static void Require(bool isCreated)
    {
        if (!isCreated)
        {
            throw new IOException("Another node wrote a snapshot at the same time.");
        }
    }
}

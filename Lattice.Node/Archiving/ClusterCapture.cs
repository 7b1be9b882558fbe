using System.Buffers;
using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Archiving;

/// <summary>A consistent snapshot of all groups that is open on their leaders' nodes.</summary>
internal sealed class ClusterCapture(ArchivedCluster cluster, ulong id, IReadOnlyList<(int Node, BackupTicket Ticket)> sources)
{
    private const int PartBytes = 8 << 20;
    private const int PartsInFlight = 3;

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
    /// <param name="progress">Gets the bytes that were read so far.</param>
    /// <exception cref="IOException">A node has failed, or the target for minutes.</exception>
    public async Task<SnapshotManifest> UploadAsync(Timeline timeline, long next, long loggedBytes, Action<long> progress)
    {
        var name = new SnapshotName(TakenMs, next);
        var manifest = new SnapshotManifest(0, 0, loggedBytes, timeline.KeyId, BeganMs);
        var uploads = new Queue<Task<bool>>();
        var part = new ArrayBufferWriter<byte>();
        var info = new SnapshotFileInfo(0, TakenMs, 0, timeline.Header.ClusterId, timeline.Header.ClusterName);
        var file = new SnapshotFileBuilder(info, bytes => part.Write(bytes));
        foreach ((int node, BackupTicket ticket) in sources)
        {
            await file.AddFileAsync(ReadAsync(node), ticket.Groups.Count);
        }

        file.Finish();
        await AddPartAsync();
        await WaitForUploadsAsync(remaining: 0);
        Require(await timeline.CompleteAsync(name, manifest));
        return manifest;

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
            await WaitForUploadsAsync(remaining: PartsInFlight - 1);
            Task<bool> upload = timeline.AddPartAsync(name, manifest.Parts, part.WrittenSpan);
            TaskWaits.Observe(upload);
            uploads.Enqueue(upload);
            manifest = manifest with { Parts = manifest.Parts + 1, Bytes = manifest.Bytes + part.WrittenCount };
            part.ResetWrittenCount();
            progress(manifest.Bytes);
        }

        async Task WaitForUploadsAsync(int remaining)
        {
            while (uploads.Count > remaining)
            {
                Require(await uploads.Dequeue());
            }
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

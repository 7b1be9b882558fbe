using System.Security.Cryptography;
using System.Text;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Client;
using Lattice.Core.Disk;
using Lattice.Core.Replay;
using Lattice.Core.Storage;
using Lattice.Node.Status;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Archiving;

/// <summary>One node with two groups and an archive in a directory.</summary>
internal sealed class ArchivedNodes : IAsyncDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(120);

    private readonly TestFolder _folder = new();

    private ArchivedNodes(string? target, bool encrypts, long maxLogBytes)
    {
        Target = target ?? Directory.CreateDirectory(_folder.File("archive")).FullName;
        KeyFile = encrypts ? _folder.File("archive.key") : "";
        File.WriteAllText(_folder.File("archive.key"), NewKey());
        Archive = new ArchiveSettings(Target, KeyFile, KeepDays: 1, TimeSpan.FromMilliseconds(100), maxLogBytes);
        Cluster = new InProcessCluster(1)
        {
            ConfigureNode = s => s with { Archive = Archive, Storage = s.Storage with { SnapshotInterval = 10 } },
        };
    }

    public InProcessCluster Cluster { get; }

    /// <summary>For the next start.</summary>
    public ArchiveSettings Archive { get; set; }

    public LatticeClient Client { get; private set; } = null!;

    public string Target { get; }

    public string KeyFile { get; }

    public ArchiveState State => Cluster[1].Services.GetRequiredService<ArchiveState>();

    public static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(ArchiveKeys.KeyBytes)) + "\n";

    public static async Task<ArchivedNodes> StartAsync(bool encrypts = true, string? target = null, long maxLogBytes = 1L << 30)
    {
        var nodes = new ArchivedNodes(target, encrypts, maxLogBytes);
        await nodes.Cluster.StartAsync();
        nodes.Client = await nodes.Cluster.ConnectAsync();
        await (target is null ? Eventually.HoldsAsync(() => nodes.State.NewestMs > 0, Deadline, "the first snapshot") : Task.CompletedTask);
        return nodes;
    }

    /// <summary>Returns a moment after all writes so far, and before all later ones.</summary>
    public static async Task<ulong> MarkAsync()
    {
        ulong markMs = Moment.Of(DateTimeOffset.UtcNow) + 1;
        await Eventually.HoldsAsync(() => Moment.Of(DateTimeOffset.UtcNow) > markMs, Deadline, "the clock advances");
        return markMs;
    }

    /// <summary>Writes until the archive has a moment, because an idle cluster extends it only once a minute.</summary>
    public Task WaitForAsync(ulong atMs) =>
        Eventually.HoldsAsync(() => Client.PutAsync("tick", ""), _ => State.NewestMs >= atMs, Deadline, $"the archive ({State.Failure})");

    /// <summary>Writes more than the archiver keeps in memory while its target is away, so that later writes are only in the log.</summary>
    public async Task FillArchiverAsync()
    {
        await Eventually.HoldsAsync(() => Client.PutAsync("tick", ""), _ => State.Failure is not null, Deadline, "a failure");
        for (int i = 0; i < 8; i++)
        {
            await Client.PutAsync("filler", new string('x', 1_000_000));
        }
    }

    /// <summary>Stops the node, and gives its archive other times: those of the entries, and idle minutes at the end.</summary>
    /// <param name="timeOf">Returns the new time of an entry.</param>
    /// <param name="idleMinutes">How far the archive reaches beyond its last entry.</param>
    /// <param name="joinAfterMs">All entries after this moment get into one segment.</param>
    public async Task StopAndRetimeAsync(Func<ArchivedEntry, ulong> timeOf, int idleMinutes, ulong joinAfterMs = ulong.MaxValue)
    {
        await WaitForAsync(await MarkAsync());
        await Cluster.StopAsync(1);
        Timeline timeline = (await RootOf(Target, KeyFile).ListAsync(damaged: _ => { })).Single();
        long last = (await timeline.FindLastAsync())!.Value;
        Segment[] segments = await Task.WhenAll(Enumerable.Range(0, (int)last + 1).Select(number => timeline.ReadAsync(number)));
        Directory.Delete(Directory.GetDirectories(Target, "log", SearchOption.AllDirectories).Single(), recursive: true);
        if (Array.FindIndex(segments, segment => segment.Entries.Any(entry => entry.TimeMs > joinAfterMs)) is >= 0 and int first)
        {
            Segment joined = segments[first] with { Entries = [.. segments[first..].SelectMany(segment => segment.Entries)] };
            segments = [.. segments[..first], joined, .. segments[(first + 1)..].Select(segment => segment with { Entries = [] })];
        }

        foreach (Segment segment in segments)
        {
            await timeline.AppendAsync(segment with { Entries = [.. segment.Entries.Select(e => e with { TimeMs = timeOf(e) })] });
        }

        for (int idle = 1; idle <= 6 * idleMinutes; idle++)
        {
            ulong completeMs = segments[^1].CompleteMs + (10_000UL * (ulong)idle);
            await timeline.AppendAsync(segments[^1] with { Number = last + idle, CompleteMs = completeMs, Entries = [] });
        }
    }

    public static ArchiveRoot RootOf(string target, string keyFile) =>
        new(new ObjectStore(new DirectoryTarget(target), TimeProvider.System, default), () => ArchiveKeys.Load(keyFile));

    public static async Task<TimelineRange[]> RangesOfAsync(string target, string keyFile) =>
        await Task.WhenAll((await RootOf(target, keyFile).ListAsync(damaged: _ => { })).Select(TimelineRange.OfAsync));

    /// <summary>Returns the records below <c>k/</c> as one text.</summary>
    public static async Task<string> RestoreAsync(string target, string keyFile, ulong atMs)
    {
        using var scratch = new TestFolder();
        Timeline timeline = await TimelineSelection.AtAsync(await RangesOfAsync(target, keyFile), atMs);
        using RestoredState state = await new PointInTime(timeline, new PhysicalDisk(), scratch.Path, () =>
            RocksDbEngine.Open(scratch.File(Guid.NewGuid().ToString("N")), new RocksDbOptions())
        ).RestoreAsync(atMs);
        return string.Join(
            ' ',
            state
                .Records("k/"u8.ToArray())
                .Where(found => found.Lease == 0)
                .Select(found => $"{Encoding.UTF8.GetString(found.Key.Span[2..])}={Encoding.UTF8.GetString(found.Record.Value.Span)}")
                .Order(StringComparer.Ordinal)
        );
    }

    public Task<string> RestoreAsync(ulong atMs) => RestoreAsync(Target, KeyFile, atMs);

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Cluster.DisposeAsync();
        _folder.Dispose();
    }
}

using Lattice.Core.Maintenance;
using Lattice.Grains;
using Lattice.Node.Backup;
using Lattice.Node.Hosting;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class BackupStreamTests
{
    [Fact]
    public async Task A_backup_whose_thread_gets_no_processor_keeps_answering_and_is_whole()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        using NodeSnapshot snapshot = (await cluster[1].Host.Administration.TakeSnapshotAsync())!;
        byte[] expected = [.. snapshot.Parts().SelectMany(part => part.ToArray())];
        var work = new StarvedWork();
        await using var stream = new BackupStream(Guid.NewGuid(), snapshot, work, TimeProvider.System, cluster[1].Host.ReportFatal);

        List<BackupPart> parts = [];
        try
        {
            // The default timeout of a client.
            parts.Add(await stream.ReadAsync(0).AsTask().WaitAsync(TimeSpan.FromSeconds(10)));
        }
        finally
        {
            work.MayRun.SetResult();
        }

        Assert.Same(parts[0], await stream.ReadAsync(0));
        while (!parts[^1].IsLast)
        {
            parts.Add(await stream.ReadAsync(parts.Count));
        }

        Assert.All(parts, part => Assert.Null(part.Failure));
        Assert.Equal(expected, parts.SelectMany(part => part.Pieces).SelectMany(piece => piece));
    }

    private sealed class StarvedWork : BackgroundWork
    {
        public TaskCompletionSource MayRun { get; } = new();

        public override async Task<T> RunAsync<T>(Func<T> work)
        {
            await MayRun.Task;
            return work();
        }
    }
}

using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests.Archives;

[Full(Part.Archive)]
public sealed class BucketTests
{
    [Theory]
    [InlineData("s3")]
    [InlineData("azblob")]
    public async Task A_bucket_that_was_away_restores_a_moment_of_that_time(string scheme)
    {
        using var server = new BucketServer(scheme);
        using var folder = new TestFolder();
        using var cluster = new TestCluster(nodes: 1, Settings(server.Target, WriteKey(folder.File("key"))))
        {
            Variables = server.Variables,
        };
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.WaitForArchive(DateTimeOffset.UtcNow);

        server.Stop();
        await using (TestStore store = await TestStore.ConnectAsync(cluster))
        {
            await Task.WhenAll(Enumerable.Range(0, 100).Select(i => store.PutAsync($"kept/{i}", Random.Shared.GetHexString(100_000))));
        }

        (string records, string at) = (cluster.Succeed("scan", "kept/"), Text(DateTimeOffset.UtcNow));
        cluster.Succeed("delete", "--prefix", "kept/", "--yes");
        string status = Eventually.Holds(
            () => cluster.Succeed("status", "--ignore-archive"),
            text => text.Contains("cannot write to", StringComparison.Ordinal),
            Deadline
        );
        Assert.Contains("Healthy", status, StringComparison.Ordinal);
        server.Start();
        cluster.WaitForArchive(DateTimeOffset.UtcNow);

        Assert.Equal("restored 100 records\n", cluster.Succeed("restore", "prefix", "kept/", "--at", at, "--yes"));
        Assert.Equal(records, cluster.Succeed("scan", "kept/"));
        Assert.Matches(@"^Timeline.*\n1 .* yes +first\n$", cluster.Succeed("archive", "list"));
        cluster.Succeed("archive", "verify");
        cluster.Succeed("archive", "verify");
        ProcessResult otherKey = cluster.Run("archive", "verify", "--key-file", WriteKey(folder.File("other")));
        Assert.Equal((1, true), (otherKey.ExitCode, otherKey.Errors.Contains("not in the key file", StringComparison.Ordinal)));
        ProcessResult noBucket = cluster.Run(
            "archive",
            "list",
            "--from",
            server.Target.Replace("archives", "none", StringComparison.Ordinal)
        );
        Assert.Equal((1, true), (noBucket.ExitCode, noBucket.Errors.Contains("Check the bucket", StringComparison.Ordinal)));

        // A backup takes the key of the archive.
        string backup = $"{server.Target}/backups/weekly";
        cluster.Succeed("backup", "--cluster", backup);
        Assert.Contains("never replaced", cluster.Run("backup", "1", backup).Errors, StringComparison.Ordinal);
        Assert.Contains("no complete backup", cluster.Run("backup", "verify", $"{backup}-2").Errors, StringComparison.Ordinal);
        ProcessResult locked = cluster.Run("backup", "verify", backup, "--key-file", folder.File("other"));
        Assert.Contains("not in the key file", locked.Errors, StringComparison.Ordinal);
        Assert.Equal(records, cluster.Succeed("backup", "list", backup, "kept/"));

        // The next archiver finds its timeline beside the backups, and reads the time of the verification.
        cluster[1].Kill();
        cluster.Start(1);
        cluster.WaitUntilHealthy();
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Equal(0, cluster.ArchiveStatus().GetProperty("failures").GetArrayLength());

        cluster[1].Kill();
        server.Empty("000001/log/0000000/002");
        ProcessResult damaged = cluster.Run("archive", "list");
        Assert.True(damaged.ExitCode == 1 && $"{damaged}".Contains("is empty", StringComparison.Ordinal), $"{damaged}");
    }
}

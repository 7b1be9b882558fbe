using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests.Archives;

[Full(Part.Archive)]
public sealed class EncryptedBackupTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_host_whose_configuration_lacks_the_clusters_key_writes_no_plain_backup(bool hasTarget)
    {
        using var folder = new TestFolder();
        string target = hasTarget ? Directory.CreateDirectory(folder.File("archive")).FullName : "";
        string archive = Settings(target, WriteKey(folder.File("key")));
        using var cluster = new TestCluster(nodes: 1, archive);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Set(1, archive, "");

        ProcessResult refused = cluster.Run("backup", "1", folder.File("backup"));

        Assert.Contains("the cluster has an encryption key", refused.Errors, StringComparison.Ordinal);
        Assert.False(File.Exists(folder.File("backup")));
    }

    [Fact]
    public async Task An_encrypted_backup_restores_a_node_and_opens_only_whole_and_with_its_key()
    {
        using var folder = new TestFolder();
        (string key, string backup, string plain) = (WriteKey(folder.File("key")), folder.File("backup.enc"), folder.File("plain.tar.gz"));
        using var cluster = new TestCluster(nodes: 1);
        string temporary = cluster.Variables["TMPDIR"] = Directory.CreateDirectory(folder.File("tmp")).FullName;
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using (TestStore store = await TestStore.ConnectAsync(cluster))
        {
            // More than one part.
            await Task.WhenAll(Enumerable.Range(0, 200).Select(i => store.PutAsync($"kept/{i}", Random.Shared.GetHexString(100_000))));
        }

        string records = cluster.Succeed("scan", "kept/");
        cluster.Succeed("backup", "1", plain);
        cluster.Succeed("backup", "1", backup, "--key-file", key);
        byte[] bytes = File.ReadAllBytes(backup);
        Assert.NotEqual(-1, File.ReadAllBytes(plain).AsSpan().IndexOf("backup.json"u8));
        Assert.Equal(-1, bytes.AsSpan().IndexOf("backup.json"u8));

        AssertRefused("no key file is given", backup);
        AssertRefused("not in the key file", backup, "--key-file", WriteKey(folder.File("other")));
        AssertRefused("It is not encrypted", plain, "--key-file", key);
        AssertRefused("part 1 is damaged", Changed([.. bytes[..^1000], (byte)~bytes[^1000], .. bytes[^999..]]), "--key-file", key);
        AssertRefused("part 2 is missing", Changed(bytes[..^66]), "--key-file", key);
        AssertRefused("part 0 is damaged", Changed([.. bytes[..5], 0, .. bytes[6..]]));

        cluster.Succeed("delete", "--prefix", "kept/", "--yes");
        Assert.Equal("restored 111 records\n", cluster.Succeed("restore", "prefix", "kept/1", backup, "--key-file", key, "--yes"));
        cluster[1].Terminate();
        Assert.Contains(backup, cluster.Succeed("restore", "1", backup, "--key-file", key, "--json"), StringComparison.Ordinal);
        cluster.Start(1);
        cluster.WaitUntilHealthy();
        Assert.Equal(records, cluster.Succeed("scan", "kept/"));
        Assert.Empty(Directory.GetFileSystemEntries(temporary, "lattice-backup-*"));
        Assert.Equal(64, cluster.Run("backup", "1", key, "--key-file", key).ExitCode);

        string Changed(byte[] content)
        {
            File.WriteAllBytes(folder.File("changed"), content);
            return folder.File("changed");
        }

        void AssertRefused(string reason, params string[] arguments)
        {
            ProcessResult result = cluster.Run(["backup", "verify", .. arguments]);
            Assert.True(result.ExitCode == 1 && result.Errors.Contains(reason, StringComparison.Ordinal), result.ToString());
        }
    }

    [Fact]
    public void Without_a_key_a_bucket_gets_a_backup_only_by_an_explicit_choice()
    {
        using var tools = new TestFolder();
        using var cluster = new TestCluster(nodes: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        File.CreateSymbolicLink(tools.File("lattice"), LatticeBinary.Path);
        File.WriteAllText(tools.File("aws"), $"#!/bin/sh\ncp \"$3\" {tools.File("uploaded")}\n");
        ProcessResult.OfTool("chmod", "+x", tools.File("aws")).AssertSucceeded();
        cluster.Variables["PATH"] = $"{tools.Path}:{Environment.GetEnvironmentVariable("PATH")}";
        cluster.Variables["AWS_ENDPOINT_URL"] = $"http://127.0.0.1:{Ports.Free()}";
        cluster.Variables["AWS_EC2_METADATA_DISABLED"] = "true";
        cluster.Variables["AWS_REGION"] = cluster.Variables["AWS_ACCESS_KEY_ID"] = cluster.Variables["AWS_SECRET_ACCESS_KEY"] = "none";
        string script = Path.Combine(Repository.Root, "deploy", "scripts", "weekly-maintenance.sh");
        string[] weekly = [script, "--backups", tools.File("backups"), "--bucket", "s3://backups"];

        Assert.Contains("choose --unencrypted", cluster.Run("backup", "1", "s3://backups/1").Errors, StringComparison.Ordinal);
        ProcessResult refused = cluster.RunBinary("bash", [], weekly);
        Assert.True(refused.ExitCode == 1 && !File.Exists(tools.File("uploaded")), refused.ToString());
        cluster.Succeed("backup", "verify", tools.File("backups", "latest", "node1.tar.gz"));

        cluster.RunBinary("bash", [], [.. weekly, "--allow-unencrypted"]).AssertSucceeded();
        Assert.True(File.Exists(tools.File("uploaded")));
    }
}

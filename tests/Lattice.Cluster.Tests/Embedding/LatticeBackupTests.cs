using System.Net;
using System.Security.Cryptography;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Silo;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>An application backs its node up and restores it, without the command line.</summary>
public sealed class LatticeBackupTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly int _port = Ports.Free();
    private readonly int _gateway = Ports.Free();
    private string? _keyFile;

    private string BackupFile => _folder.File("shop.tar.gz");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_restore_brings_back_the_records_of_the_backup_and_keeps_the_former_data()
    {
        DateTimeOffset takenAt;
        await using (Application application = await StartAsync())
        {
            LatticeClient client = application.Services.GetRequiredService<LatticeClient>();
            await client.PutAsync("order/1", "before");
            takenAt = await LatticeBackup.WriteAsync(client, BackupFile);
            await client.PutAsync("order/1", "after");

            IOException refusal = await Assert.ThrowsAnyAsync<IOException>(() => LatticeBackup.RestoreAsync(Configure, BackupFile));
            Assert.Contains("is running", refusal.Message, StringComparison.Ordinal);
        }

        IOException otherNode = await Assert.ThrowsAnyAsync<IOException>(() =>
            LatticeBackup.RestoreAsync(ConfigureOtherNode, BackupFile, new LatticeRestoreOptions { Force = true })
        );
        Assert.Contains("belongs to node 1, not to node 2", otherNode.Message, StringComparison.Ordinal);

        LatticeRestoreResult result = await LatticeBackup.RestoreAsync(Configure, BackupFile);

        Assert.Equal(takenAt, result.TakenAt);
        Assert.Empty(result.Warnings);
        Assert.NotEmpty(Directory.GetFiles(Path.Combine(result.FormerData!, "wal")));
        await using Application restored = await StartAsync();
        LatticeRecord? record = await restored.Services.GetRequiredService<LatticeClient>().GetAsync("order/1");
        Assert.Equal("before"u8, record!.Value.Span);
    }

    [Fact]
    public async Task A_restore_at_every_start_is_refused_from_the_second_time_on()
    {
        await RestoreInEarlierProcessAsync();

        for (int start = 0; start < 3; start++)
        {
            await StartAndStopAsync();
            IOException refusal = await Assert.ThrowsAnyAsync<IOException>(() => LatticeBackup.RestoreAsync(Configure, BackupFile));
            Assert.Contains("at its last start too", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_restore_is_accepted_again_after_a_start_without_one()
    {
        await RestoreInEarlierProcessAsync();
        await StartAndStopAsync();

        await StartAndStopAsync();

        Assert.NotNull((await LatticeBackup.RestoreAsync(Configure, BackupFile)).FormerData);
    }

    [Fact]
    public async Task A_file_that_is_no_backup_changes_nothing()
    {
        await File.WriteAllTextAsync(BackupFile, "order/1,before");

        IOException refusal = await Assert.ThrowsAnyAsync<IOException>(() => LatticeBackup.RestoreAsync(Configure, BackupFile));

        Assert.Contains("Nothing was changed", refusal.Message, StringComparison.Ordinal);
        Assert.Equal([BackupFile], Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task The_backup_of_a_cluster_with_a_key_needs_that_key_and_is_restored_with_it()
    {
        _keyFile = _folder.File("archive.key");
        await File.WriteAllTextAsync(_keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        DateTimeOffset takenAt;
        await using (Application application = await StartAsync())
        {
            LatticeClient client = application.Services.GetRequiredService<LatticeClient>();
            IOException refusal = await Assert.ThrowsAsync<IOException>(() => LatticeBackup.WriteAsync(client, BackupFile));
            Assert.Contains("the cluster has an encryption key", refusal.Message, StringComparison.Ordinal);
            takenAt = await LatticeBackup.WriteAsync(client, BackupFile, new LatticeBackupOptions { KeyFile = _keyFile });
        }

        Assert.StartsWith("LTBK", await File.ReadAllTextAsync(BackupFile), StringComparison.Ordinal);
        Assert.Equal(takenAt, (await LatticeBackup.RestoreAsync(Configure, BackupFile)).TakenAt);
    }

    private async Task RestoreInEarlierProcessAsync()
    {
        await using (Application application = await StartAsync())
        {
            await LatticeBackup.WriteAsync(application.Services.GetRequiredService<LatticeClient>(), BackupFile);
        }

        await LatticeBackup.RestoreAsync(Configure, BackupFile);
        string mark = Path.Combine(_folder.File("data"), "restored-at-start");
        Assert.True(File.Exists(mark));
        await File.WriteAllTextAsync(mark, "an earlier process");
    }

    private async Task StartAndStopAsync() => await (await StartAsync()).DisposeAsync();

    private void Configure(LatticeOptions options)
    {
        options.DataDirectory = _folder.File("data");
        if (_keyFile is not null)
        {
            options.Archive.Target = Directory.CreateDirectory(_folder.File("archive")).FullName;
            options.Archive.KeyFile = _keyFile;
        }
    }

    private void ConfigureOtherNode(LatticeOptions options)
    {
        Configure(options);
        options.Node = 2;
        options.Peers.Add(2, "127.0.0.1:5002");
    }

    private Task<Application> StartAsync() =>
        Application.StartAsync(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, _port, _gateway).AddLattice(Configure);
            silo.Services.AddLatticeClient(options => options.RequestTimeout = TimeSpan.FromSeconds(60));
        });
}

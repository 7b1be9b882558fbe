using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Grains;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>A request that takes longer than the client's attempt timeout must succeed without repeated transfers.</summary>
public sealed class SlowLinkTests
{
    // 2.5 Mbit/s: a value takes 3.4 s.
    private const int BytesPerSecond = 2_500_000 / 8;
    private const int ValueBytes = 1 << 20;

    // Allows two retries, in case this machine is too busy to answer in time. Without progress across attempts, every attempt of
    // the request would transfer the value again, and none would succeed.
    private const int MaxBytes = (3 * ValueBytes) + (ValueBytes / 4);

    [Fact]
    public async Task A_megabyte_is_written_over_a_slow_link()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        using var link = new SlowLink(cluster.Settings(1).Self.Gateway, BytesPerSecond);
        var options = new LatticeClientOptions { ClusterName = "test", RequestTimeout = TimeSpan.FromMinutes(2) };
        options.Gateways.Add(link.Address);

        // Shorter than the transfer of a value, but longer than the pauses of a busy machine.
        options.AttemptTimeout = TimeSpan.FromSeconds(3);
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        byte[] value = new byte[ValueBytes];
        new Random(1).NextBytes(value);

        await client.PutAsync("large"u8.ToArray(), value);
        Assert.InRange(link.Sent, ValueBytes, MaxBytes);

        long received = link.Received;
        Assert.Equal(value, (await client.GetAsync("large"u8.ToArray()))!.Value.ToArray());
        Assert.InRange(link.Received - received, ValueBytes, MaxBytes);

        var backup = Guid.NewGuid();
        Assert.Null((await client.Administration.OpenBackupAsync(1, backup, "a test")).Refusal);
        received = link.Received;
        BackupPart part = await InProcessCluster.FirstBytesAsync(client, backup);
        Assert.Null(part.Failure);
        long length = part.Pieces.Sum(piece => (long)piece.Length);
        Assert.InRange(length, ValueBytes / 2, long.MaxValue);
        Assert.InRange(link.Received - received, length, length + MaxBytes);
    }
}

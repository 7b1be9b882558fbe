using System.Security.Cryptography;
using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

[Full(Part.Size)]
public sealed class SizeTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Fact]
    [Alone]
    public void A_cluster_lives_through_restarts_a_split_and_a_restore_without_errors_or_needless_copies()
    {
        string bench = Path.Combine(Repository.Root, "bench/Lattice.Bench/bin/Release/net11.0/Lattice.Bench.dll");
        Assert.True(File.Exists(bench), "Build the benchmark first: dotnet build Lattice.sln -c Release");

        ProcessResult life = ProcessResult.OfTool(
            "dotnet",
            bench,
            "life",
            "--gib",
            "0.25",
            "--absence",
            "10",
            "--lattice",
            LatticeBinary.Path
        );

        output.WriteLine(life.Output);
        life.AssertSucceeded();
    }

    [Theory]
    [InlineData(100_000, 600)]
    [InlineData(2_000, 1200)]
    public async Task Volumes_that_records_have_filled_are_freed_by_deleting_the_records(int valueBytes, int volumeMebibytes)
    {
        using var cluster = new TestCluster(shards: 1);
        string[] volumes = [.. cluster.Nodes.Select(node => Directory.CreateDirectory(cluster.DataOf(node)).FullName)];
        try
        {
            Array.ForEach(volumes, path =>
                ProcessResult.OfTool("mount", "-t", "tmpfs", "-o", $"size={volumeMebibytes}m", "tmpfs", path).AssertSucceeded()
            );
            cluster.StartAll();
            cluster.WaitUntilHealthy();
            await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
            int filled = await FillAsync(client, "first/", valueBytes);
            Describe($"{filled} records", volumes);

            cluster.Run("delete", "--prefix", "first/", "--yes").AssertSucceeded();

            cluster.WaitUntilHealthy(Timeout);
            Eventually.Holds(() => volumes.Max(StateBytes), bytes => bytes < (long)filled * valueBytes / 4, Timeout, cluster.Logs);
            Assert.Empty(await client.ScanAsync().ToListAsync());
            Assert.InRange(await FillAsync(client, "second/", valueBytes), filled / 2, int.MaxValue);
        }
        finally
        {
            Describe("at the end", volumes);
            Array.ForEach(volumes, path => ProcessResult.OfTool("umount", "--lazy", path));
        }
    }

    private static long StateBytes(string volume) =>
        new DirectoryInfo(Path.Combine(volume, "state")).EnumerateFiles().Where(file => file.Exists).Sum(file => file.Length);

    /// <summary>Writes until the cluster refuses it for lack of space, and returns the number of records.</summary>
    private static async Task<int> FillAsync(LatticeClient client, string prefix, int valueBytes)
    {
        int together = 500_000 / valueBytes;
        for (int records = 0; ; records += together)
        {
            try
            {
                await Task.WhenAll(
                    Enumerable
                        .Range(records, together)
                        .Select(i =>
                            client.PutAsync(Encoding.ASCII.GetBytes($"{prefix}{i:D8}"), RandomNumberGenerator.GetBytes(valueBytes))
                        )
                );
            }
            catch (LatticeDiskFullException)
            {
                return records;
            }
            catch (LatticeTimeoutException e) when (e.Message.Contains("free", StringComparison.Ordinal))
            {
                // The volumes filled between two attempts of a write, so its outcome is unknown. The next writes are refused outright.
            }
        }
    }

    private void Describe(string moment, string[] volumes) =>
        output.WriteLine($"MiB, {moment}:\n{ProcessResult.OfTool("du", ["-m", .. volumes]).Output}");
}

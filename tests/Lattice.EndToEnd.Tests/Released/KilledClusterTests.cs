using System.Data;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Microsoft.Data.Sqlite;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>
/// Each <c>NAME-killed.tar.gz</c> has three nodes with three data groups, which a release ran until they got SIGKILL together with their
/// client. So the logs have entries that the states lack. The client's 48 writers put <c>PAIR/left</c> and <c>PAIR/right</c> with one
/// command, and <c>acknowledged.txt</c> lists the pairs that it saw done. From 0.3.0 on, pairs span groups, and intents are left open.
/// </summary>
[Full(Part.Upgrade)]
public sealed class KilledClusterTests : IDisposable
{
    private const int Writers = 48;

    private readonly TestCluster _cluster = new(name: ReleasedData.ClusterName);

    private string Data => Path.GetDirectoryName(_cluster.DataOf(1))!;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    [InlineData("0.6.0-level-5")]
    [InlineData("0.6.0")]
    public async Task A_killed_cluster_has_every_acknowledged_write_and_no_half_transaction(string name)
    {
        Start(name);

        await AssertPairsAreWholeAsync();
    }

    [Fact]
    public async Task A_killed_cluster_of_the_first_release_goes_on_with_its_membership_database()
    {
        Start("0.1.0");

        await AssertPairsAreWholeAsync();
        using var database = new SqliteConnection($"Data Source={Data}/membership.db;Mode=ReadOnly;Pooling=False");
        await database.OpenAsync();
        using var active = new SqliteCommand("SELECT Port FROM OrleansMembershipTable WHERE Status = 3 ORDER BY SiloName", database);
        using SqliteDataReader rows = await active.ExecuteReaderAsync();
        Assert.Equal(_cluster.Nodes.Select(_cluster.SiloPortOf), rows.Cast<IDataRecord>().Select(row => (int)row.GetInt64(0)));
    }

    private void Start(string name)
    {
        ReleasedFiles.Unpack(Path.Combine(ReleasedFiles.Folder, $"{name}-killed.tar.gz"), Data);
        _cluster.StartAll();
        _cluster.WaitUntilHealthy();
    }

    private async Task AssertPairsAreWholeAsync()
    {
        LatticeClientOptions options = _cluster.ClientOptions();
        options.RequestTimeout = TimeSpan.FromSeconds(60);
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);

        // A scan waits for locked keys. The value of a record is the name of its pair.
        Dictionary<string, int> pairs = await client.ScanPrefixAsync("pairs/").CountBy(scanned => scanned.Record.Text).ToDictionaryAsync();

        string[] acknowledged = await File.ReadAllLinesAsync(Path.Combine(Data, "acknowledged.txt"));
        Assert.Empty(acknowledged.Except(pairs.Keys));
        Assert.InRange(pairs.Count, acknowledged.Length, acknowledged.Length + Writers);
        Assert.All(pairs, pair => Assert.Equal(2, pair.Value));
        await _cluster.AssertStatesAreEqualAsync();
    }
}

using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Applications;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.TestApplication;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>What a release's data has besides plain records.</summary>
/// <param name="Lease">A lease with the record <c>leased</c>.</param>
/// <param name="LeaseEnds">A time shortly before it ends. Leases last a year at most.</param>
/// <param name="WatchToken">A position in the history of <c>watched/</c>.</param>
/// <param name="EtcdRevision">The revision of etcd's key <c>registry/pod</c>.</param>
internal sealed record ReleasedFacts(string Lease, DateTimeOffset LeaseEnds, string WatchToken, long EtcdRevision);

/// <summary>
/// Files that a release has written: <c>VERSION.tar.gz</c> has the data of three nodes and a backup, <c>VERSION.jsonl</c> their
/// records, <c>VERSION-json.txt</c> the <c>--json</c> output of some commands, and <c>VERSION-facts.json</c> the rest.
/// </summary>
internal sealed class ReleasedData(string version)
{
    public const string ClusterName = "released";

    /// <summary>Keeps the files of a node small.</summary>
    public const string Settings = "[storage]\nmax_wal_size_mb = 4\nreserve_mb = 1\nsnapshot_interval = 100\n";

    private static readonly string[] JsonCommands =
    [
        "status",
        "get text",
        "put json value",
        "cas json other --value value",
        "admin snapshot 1",
        "admin operations",
        "admin audit",
        "admin incidents",
        "admin trace 1 --last 1",
    ];

    public bool Exists => File.Exists(PathOf(".tar.gz"));

    public string Records => File.ReadAllText(PathOf(".jsonl"));

    public IEnumerable<string[]> JsonOutputs => File.ReadLines(PathOf("-json.txt")).Select(line => line.Split('\t'));

    /// <summary>Null for 0.1.0 and 0.2.0, which had only plain records.</summary>
    public ReleasedFacts? Facts =>
        File.Exists(PathOf("-facts.json")) ? JsonSerializer.Deserialize<ReleasedFacts>(File.ReadAllText(PathOf("-facts.json"))) : null;

    /// <summary>The lines of <c>scan --json</c>, without the journal of the etcd layer and the records that end by themselves.</summary>
    public static string Lasting(string scan) =>
        string.Concat(
            scan.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Where(line => !line.StartsWith("{\"key\":\"leased\"", StringComparison.Ordinal))
                .Where(line => !line.StartsWith("{\"key\":\"shop/silos/", StringComparison.Ordinal))
                .Where(line => !line.StartsWith("{\"key\":\"{etcd}", StringComparison.Ordinal))
                .Select(line => line + '\n')
        );

    public void Unpack(string folder) => ReleasedFiles.Unpack(PathOf(".tar.gz"), folder);

    /// <summary>Creates the files with the release's binary and application.</summary>
    public async Task CreateAsync()
    {
        var release = new FormerRelease(version);
        using var cluster = new TestCluster(extra: Settings, name: ClusterName);
        cluster.StartAll(release.Binary);
        cluster.WaitUntilHealthy();
        await WriteGrainStateAsync(cluster, release);
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await Task.WhenAll(Enumerable.Range(1, 40).Select(i => client.PutAsync($"many/{i}", $"value {i}")));
        await client.PutAsync("large"u8.ToArray(), System.Security.Cryptography.RandomNumberGenerator.GetBytes(60_000));
        await client.PutAsync("empty", "");
        await client.Etcd.PutAsync("registry/pod", "pending"u8.ToArray());
        long etcdRevision = await client.Etcd.PutAsync("registry/pod", "running"u8.ToArray());
        Run(
            "put text value; put replaced first; put replaced second; put removed once; delete removed; put lasting years --ttl 1000000000"
        );

        DateTimeOffset leaseEnds = DateTimeOffset.UtcNow.AddDays(365);
        string lease = Run("lease grant 365d");
        Run($"put leased value --lease {lease}");

        // The history has changes from before and after the split.
        string token = JsonElement.Parse(Run("watch watched/ --progress --json --limit 1")).GetProperty("token").GetString()!;
        Run("put watched/a 1; put watched/b 1; admin split 1; admin snapshot 2; put watched/a 2; delete watched/b; put late value");

        await File.WriteAllTextAsync(PathOf(".jsonl"), Lasting(Run("scan --json")));
        await File.WriteAllLinesAsync(
            PathOf("-json.txt"),
            [.. JsonCommands.Select(c => $"{c}\t{Run($"{c} --json").ReplaceLineEndings("")}")]
        );
        await File.WriteAllTextAsync(
            PathOf("-facts.json"),
            JsonSerializer.Serialize(new ReleasedFacts(lease, leaseEnds, token, etcdRevision))
        );
        string data = Path.GetDirectoryName(cluster.DataOf(1))!;
        Run($"delete json; backup --cluster {data}/backup");
        cluster.Nodes.ToList().ForEach(node => cluster[node].Terminate());
        ReleasedFiles.Pack(PathOf(".tar.gz"), data, "backup", "node-1", "node-2", "node-3");

        // Returns the output of the last command.
        string Run(string commands)
        {
            ProcessResult result = null!;
            foreach (string command in commands.Split("; "))
            {
                (result = cluster.RunBinary(release.Binary, [], command.Split(' '))).AssertSucceeded();
            }

            return result.Output.TrimEnd();
        }
    }

    private static async Task WriteGrainStateAsync(TestCluster cluster, FormerRelease release)
    {
        await using var application = new ApplicationProcesses(cluster.ClientOptions(), release.Application);
        await application.StartAsync();
        await application.Client.GetGrain<ILedgerGrain>(1).AppendAsync(1);
        await application.Client.GetGrain<IAccountGrain>(1).MoveAsync(2);
        await application.Client.GetGrain<ILedgerGrain>(2).RemindAsync();
    }

    private string PathOf(string suffix) => Path.Combine(ReleasedFiles.Folder, version + suffix);
}

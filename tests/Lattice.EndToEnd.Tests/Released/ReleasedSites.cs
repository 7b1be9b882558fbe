using System.Text.Json;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;
using static Lattice.EndToEnd.Tests.Archives.StandbySites;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>What a release has said about its sites.</summary>
/// <param name="History">The id of the primary's last history.</param>
/// <param name="Moments">For each value of the record <c>stage</c>: a time at which the primary had it.</param>
internal sealed record SiteFacts(string History, Dictionary<string, string> Moments);

/// <summary>
/// The file <c>VERSION-sites.tar.gz</c>, with the data directories and archives of a primary and its standby. The primary has three
/// histories: it was promoted, then restored, and then its node 1 was elected by force. Its other nodes have an abandoned write. Of
/// these, only node 3 has learned of the election.
/// </summary>
internal sealed class ReleasedSites : IDisposable
{
    private const string PrimarySite = "west";
    private const string StandbySite = "east";

    private readonly TestFolder _folder = new();
    private readonly string _apiAddress = $"127.0.0.1:{Ports.Free()}";
    private readonly string _version;
    private readonly string _file;

    public ReleasedSites(string version)
    {
        _version = version;
        _file = Path.Combine(ReleasedFiles.Folder, $"{version}-sites.tar.gz");
        Primary = new TestCluster(nodes: 3, SettingsOf(PrimarySite), name: ReleasedData.ClusterName);
        Standby = new TestCluster(nodes: 1, SettingsOf(StandbySite), name: ReleasedData.ClusterName);
        File.AppendAllText(Primary.ConfigurationOf(1), $"\n[http]\naddress = \"{_apiAddress}\"\n");
    }

    public TestCluster Primary { get; }

    public TestCluster Standby { get; }

    public bool Exists => File.Exists(_file);

    public SiteFacts Facts => JsonSerializer.Deserialize<SiteFacts>(File.ReadAllText(FactsFile))!;

    public ReleasedReceipts Receipts => new(_folder.Path, _apiAddress, token: null);

    private string FactsFile => _folder.File("facts.json");

    private string KeyFile => _folder.File("archive.key");

    /// <summary>Where the data directory of each node is in the file.</summary>
    private IEnumerable<(string Packed, string Data)> Directories =>
        Primary
            .Nodes.Select(node => (_folder.File($"primary-{node}"), Primary.DataOf(node)))
            .Append((_folder.File("standby-1"), Standby.DataOf(1)));

    /// <summary>Waits until a cluster serves with a quorum such as <c>1/1</c>, and returns the id of its history.</summary>
    public static string WaitForQuorum(TestCluster cluster, string quorum)
    {
        ProcessResult status = Eventually.Holds(
            () => cluster.Status("--verbose"),
            status => status.Output.Contains($"Quorum: {quorum}", StringComparison.Ordinal),
            Deadline,
            cluster.Logs
        );
        return status.Output.Split("History: ")[1][..16];
    }

    public void Unpack()
    {
        ReleasedFiles.Unpack(_file, _folder.Path);
        foreach ((string packed, string data) in Directories)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(data)!);
            Directory.Move(packed, data);
        }

        Follow(Standby, PrimarySite);
    }

    /// <summary>Creates the file with the release's binary.</summary>
    public void Create()
    {
        string binary = new FormerRelease(_version).Binary;
        Dictionary<string, string> moments = [];
        WriteKey(KeyFile);
        Array.ForEach([PrimarySite, StandbySite], site => Directory.CreateDirectory(_folder.File(site)));

        Promote(binary);
        moments["promoted"] = ArchiveStage("promoted");
        moments["given-up"] = ArchiveStage("given-up");
        Restore(binary, moments["promoted"]);
        moments["restored"] = ArchiveStage("restored");
        ForceElection(binary);
        moments["elected"] = ArchiveStage("elected");
        WaitForStandby(Standby, Primary, DateTimeOffset.UtcNow);
        Standby[1].Terminate();

        // The standby has to replay these.
        Receipts.Create();
        moments["latest"] = ArchiveStage("latest");
        File.WriteAllText(FactsFile, JsonSerializer.Serialize(new SiteFacts(WaitForQuorum(Primary, "1/1"), moments)));
        Primary[1].Terminate();
        Directories.ToList().ForEach(node => Directory.Move(node.Data, node.Packed));
        ReleasedFiles.Pack(_file, _folder.Path, ".");
    }

    public void Dispose()
    {
        Primary.Dispose();
        Standby.Dispose();
        _folder.Dispose();
    }

    /// <summary>The sites begin with exchanged roles, so the standby's archive has the seal of a promotion.</summary>
    private void Promote(string binary)
    {
        Standby.StartAll(binary);
        Standby.WaitUntilHealthy(Deadline);
        Standby.Succeed("put", "oldest", "from the first primary");
        Follow(Standby, PrimarySite);
        Standby[1].Terminate();
        Standby.StartAll(binary);
        Follow(Primary, StandbySite);
        Primary.StartAll(binary);
        WaitForStandby(standby: Primary, primary: Standby, DateTimeOffset.UtcNow);

        Primary.RunBinary(binary, [], "admin", "promote").AssertSucceeded();
        Primary.WaitUntilHealthy(Deadline);
    }

    private void Restore(string binary, string moment)
    {
        Primary.Nodes.ToList().ForEach(node => Primary[node].Terminate());
        foreach (int node in Primary.Nodes)
        {
            Primary.RunBinary(binary, [], "restore", $"{node}", "--at", moment).AssertSucceeded();
        }

        Primary.StartAll(binary);
        Primary.WaitUntilHealthy(Deadline);
    }

    private void ForceElection(string binary)
    {
        Primary[1].Terminate();
        Primary.Succeed("put", "lost", "abandoned", "--timeout", "60");
        Primary[2].Kill();
        Primary[3].Kill();
        Primary.Start(1, binary);
        Primary.WaitUntilListening(1);
        Primary.RunBinary(binary, [], "admin", "transfer-leadership", "1", "--yes", "--timeout", "60").AssertSucceeded();

        Assert.True(Primary.Start(3, binary).WaitForExit(Deadline), Primary.Logs());
    }

    /// <summary>Returns a time that the archive restores with this stage.</summary>
    private string ArchiveStage(string stage)
    {
        Primary.Succeed("put", "stage", stage);

        // A new timeline can restore only the moments after its first snapshot.
        Primary.WaitForArchive(DateTimeOffset.UtcNow);
        DateTimeOffset moment = DateTimeOffset.UtcNow;
        Primary.WaitForArchive(moment);
        return Text(moment);
    }

    private void Follow(TestCluster site, string source)
    {
        foreach (int node in site.Nodes)
        {
            File.AppendAllText(site.ConfigurationOf(node), $"\n[standby]\nsource = \"{_folder.File(source)}\"\nkey_file = \"{KeyFile}\"\n");
        }
    }

    private string SettingsOf(string site) => $"{ReleasedData.Settings}\n{Settings(_folder.File(site), KeyFile)}\ninterval_seconds = 1";
}

using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Embedded.Configuration;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.Configuration;

public sealed class SettingsFileTests
{
    private const string Peers = """
        [[cluster.peers]]
        id = 1
        address = "127.0.0.1:5001"
        [[cluster.peers]]
        id = 2
        address = "127.0.0.1:5002"

        """;

    private static readonly LatticePaths Paths = new("/somewhere");

    [Fact]
    public void Every_setting_except_the_peers_has_a_default()
    {
        NodeSettings settings = Read(Peers);

        Assert.Equal(("lattice", 1), (settings.Cluster.Name, settings.Cluster.Shards));
        Assert.Equal(
            [new PeerSettings(1, "127.0.0.1:5001", "127.0.0.1:30001"), new PeerSettings(2, "127.0.0.1:5002", "127.0.0.1:30002")],
            settings.Cluster.Peers
        );
        Assert.Equal(MembershipProvider.Lattice, settings.Membership.Provider);
        Assert.Equal(new PerformanceSettings(100, TimeSpan.FromMilliseconds(2), Environment.ProcessorCount, 10_000), settings.Performance);
        Assert.Equal(
            new ConsensusSettings(100, TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(500), LeaseReads: false),
            settings.Consensus
        );
        Assert.Equal(
            (Path.GetFullPath("/somewhere/var/lib/lattice/node-1"), true, 64L << 20, 10_000),
            (
                settings.Storage.DataDirectory,
                settings.Storage.SyncOnWrite,
                settings.Storage.MaxSegmentBytes,
                settings.Storage.SnapshotInterval
            )
        );
        Assert.Equal((true, "127.0.0.1:9001"), (settings.TcpNoDelay, settings.MetricsAddress));
        Assert.Equal(settings.Cluster.Peers[0], settings.Self);
    }

    [Theory]
    [InlineData(
        "[performance]\nbatch_size = 500\nbatch_timeout_ms = 5\nworker_threads = 8\n"
            + "cache_size = 50000\n[consensus]\nmax_entries_per_append = 500 # Bigger\n"
    )]
    [InlineData(
        "[performance]\nbatch_size = 10\nbatch_timeout_ms = 1\nworker_threads = 16\n"
            + "[storage]\nsync_on_write = false\n[network]\ntcp_nodelay = true\n"
    )]
    [InlineData("[performance]\ncache_size = 1000\nbatch_size = 50\n[storage]\nmax_wal_size_mb = 32\nsnapshot_interval = 5000\n")]
    public void The_tuning_examples_of_the_manual_are_valid(string tuning)
    {
        string used = SettingsPrinter.Print(Read(Peers + tuning));

        Assert.All(tuning.Split('\n').Where(line => line.Contains('=', StringComparison.Ordinal)), line =>
            Assert.Contains($"{line.Split('#')[0].Trim()}{Environment.NewLine}", used, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Settings_that_differ_from_the_existing_cluster_are_reported()
    {
        var layout = SystemCatalog.CreateNew("lattice", Core.Consensus.Configuration.Empty, shards: 4, new StateLimits());

        string warning = Assert.Single(
            BootstrapSettings.Ineffective(Read(Peers + "[cluster]\nshards = 8\n[limits]\nmax_value_bytes = 1048576\n"), layout)
        );
        Assert.StartsWith(
            "[cluster] shards = 8 has no effect: the cluster 'lattice' was bootstrapped with 4 and keeps that.",
            warning,
            StringComparison.Ordinal
        );
        Assert.Empty(BootstrapSettings.Ineffective(Read(Peers), layout with { Groups = [] }));
    }

    [Fact]
    public void Another_number_of_replicas_than_the_cluster_has_is_reported()
    {
        var layout = SystemCatalog.CreateNew("lattice", Core.Consensus.Configuration.Empty, shards: 1, new StateLimits());

        string warning = Assert.Single(BootstrapSettings.Ineffective(Read(Peers + "[cluster]\nreplicas = 3\n"), layout));

        Assert.StartsWith("[cluster] replicas = 3 has no effect", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void The_example_for_several_machines_is_valid()
    {
        NodeSettings settings = Read(
            Peers
                + """
                [membership]
                provider = "postgresql"
                connection = "Host=db;Database=lattice"
                [consensus]
                read_mode = "lease"
                [metrics]
                address = "0.0.0.0:9001"
                """
        );

        Assert.Equal(new MembershipSettings(MembershipProvider.PostgreSql, "Host=db;Database=lattice"), settings.Membership);
        Assert.True(settings.Consensus.LeaseReads);
        Assert.Equal("0.0.0.0:9001", settings.MetricsAddress);
    }

    [Fact]
    public void Five_errors_are_reported_at_once_with_lines_and_allowed_values()
    {
        string[] errors = Errors(
            """
            [cluster]
            shards = 0
            [[cluster.peers]]
            id = 1
            address = "127.0.0.1:5001"
            [performance]
            batchsize = 100
            cache_size = "many"
            [consensus]
            read_mode = "leese"
            [storage]
            max_wal_size_mb = 100000
            """
        );

        Assert.Equal(5, errors.Length);
        Assert.Equal("node1.toml:2: cluster.shards: 0 is out of range; allowed are 1 to 1024.", errors[0]);
        Assert.Equal("node1.toml:7: performance.batchsize: no such key. Did you mean 'batch_size'?", errors[1]);
        Assert.StartsWith(
            "node1.toml:8: performance.cache_size: \"many\" is not a whole number; allowed are 0 to",
            errors[2],
            StringComparison.Ordinal
        );
        Assert.Equal(
            "node1.toml:10: consensus.read_mode: \"leese\" is not known; allowed are \"read-index\" and \"lease\". Did you mean 'lease'?",
            errors[3]
        );
        Assert.Equal("node1.toml:12: storage.max_wal_size_mb: 100000 is out of range; allowed are 1 to 1024.", errors[4]);
    }

    [Fact]
    public void Unknown_tables_are_reported_with_the_most_similar_name()
    {
        Assert.Equal(
            ["node1.toml:7: [perfomance]: no such table. Did you mean 'performance'?"],
            Errors(Peers + "[perfomance]\nbatch_size = 1\n")
        );
    }

    [Fact]
    public void Invalid_TOML_is_reported_with_its_line()
    {
        string error = Assert.Single(Errors(Peers + "[storage]\nsync_on_write = maybe\n"));
        Assert.StartsWith("node1.toml:8:", error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_repeated_section_is_reported_with_the_line_of_the_first_one() =>
        Assert.StartsWith(
            "node1.toml:9: [performance] already begins in line 7.",
            Assert.Single(Errors(Peers + "[performance]\nbatch_size = 100\n[performance]\ncache_size = 20000 # Increase cache\n")),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_duplicate_key_is_an_error()
    {
        string error = Assert.Single(Errors(Peers + "[storage]\nsync_on_write = true\nsync_on_write = false\n"));
        Assert.StartsWith("node1.toml:9:", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[[cluster.peers]]\nid = 2\naddress = \"127.0.0.1:5003\"\n", "node1.toml:7: cluster.peers.id: node 2 is listed twice")]
    [InlineData(
        "[[cluster.peers]]\nid = 3\naddress = \"127.0.0.1:5002\"\n",
        "node1.toml:7: cluster.peers: 127.0.0.1:5002 is used by node 2 already"
    )]
    [InlineData(
        "[[cluster.peers]]\nid = 3\naddress = \"127.0.0.1:5003\"\ngateway = \"127.0.0.1:5001\"\n",
        "node1.toml:7: cluster.peers: 127.0.0.1:5001 is used by node 1 already"
    )]
    [InlineData(
        "[[cluster.peers]]\nid = 3\naddress = \"127.0.0.1\"\n",
        "node1.toml:9: cluster.peers.address: \"127.0.0.1\" is not \"host:port\""
    )]
    [InlineData(
        "[[cluster.peers]]\nid = 0\naddress = \"127.0.0.1:5003\"\n",
        "node1.toml:8: cluster.peers.id: 0 is not a node id; allowed are 1 to 999."
    )]
    [InlineData("[[cluster.peers]]\nid = 3\n", "node1.toml:7: cluster.peers: address is missing")]
    [InlineData(
        "[[cluster.peers]]\nid = 3\naddres = \"127.0.0.1:5003\"\n",
        "node1.toml:9: cluster.peers.addres: no such key. Did you mean 'address'?"
    )]
    [InlineData(
        "[[cluster.peers]]\nid = 3\naddress = \"0.0.0.0:5003\"\n",
        "is only an address to listen on; other nodes cannot connect to it"
    )]
    [InlineData("[metrics]\naddress = \"127.0.0.1:5002\"\n", "node1.toml:8: metrics.address: 127.0.0.1:5002 is used by node 2 already")]
    [InlineData("[metrics]\naddress = \"localhost:5002\"\n", "node1.toml:8: metrics.address: localhost:5002 is used by node 2 already")]
    [InlineData("[[cluster.peers]]\nid = 3\naddress = \"127.0.0.256:5003\"\n", "is not \"host:port\"")]
    [InlineData(
        "[consensus]\nheartbeat_ms = 100\nelection_timeout_ms = 300\n",
        "node1.toml:9: consensus.election_timeout_ms: 300 is less than four times heartbeat_ms (100)"
    )]
    [InlineData("[membership]\nprovider = \"postgresql\"\n", "membership.connection: missing; provider \"postgresql\" needs one")]
    [InlineData(
        "[membership]\nprovider = \"postgresql\"\nconnection = \"Database=lattice\"\n",
        "node1.toml:9: membership.connection: names no host"
    )]
    [InlineData(
        "[membership]\nconnection = \"Host=db\"\n",
        "node1.toml:8: membership.connection: is not a connection string of this provider"
    )]
    [InlineData("[cluster]\nname = \"my cluster\"\n", "node1.toml:8: cluster.name: \"my cluster\" is not a valid name")]
    [InlineData("[cluster]\ndata_dir = \"/data\"\n", "node1.toml:8: cluster.data_dir: no such key here. It belongs in [storage].")]
    [InlineData("data_dir = \"/data\"\n", "node1.toml:7: cluster.peers.data_dir: no such key here. It belongs in [storage].")]
    public void An_error_is_reported(string text, string expected)
    {
        Assert.Contains(expected, Assert.Single(Errors(Peers + text)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[cluster]\npeers = [{ id = 1, address = \"127.0.0.1:5001\" }]\n", "node1.toml:2: cluster.peers: write each peer as")]
    [InlineData(Peers + "[storage]\nreserve_mb\u00A0= 64\n", "node1.toml:8: column 11 has the invisible character U+00A0.")]
    [InlineData(Peers + "[storage]\n\u200Breserve_mb = 64\n", "node1.toml:8: column 1 has the invisible character U+200B.")]
    [InlineData("[[cluster.peers]]\rid = 1\raddress = \"127.0.0.1:5001\"\r", "node1.toml:1: the line ends with CR alone.")]
    public void A_mistake_that_is_hard_to_see_is_named(string text, string expected)
    {
        Assert.Contains(Errors(text), error => error.StartsWith(expected, StringComparison.Ordinal));
    }

    [Fact]
    public void A_file_without_peers_is_refused_with_an_example()
    {
        Assert.Contains(
            "[[cluster.peers]] with id and address",
            Assert.Single(Errors("[cluster]\nname = \"lattice\"\n")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_node_missing_from_the_peers_is_refused_with_an_example()
    {
        string error = Assert.Single(Errors(Peers, node: 4));
        Assert.Contains(
            "node 4 itself is not among the peers (1, 2). Add a [[cluster.peers]] with id = 4",
            error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_file_from_before_SQLite_ceased_to_be_the_default_still_uses_it()
    {
        Assert.Equal(MembershipProvider.Sqlite, Read(Peers + "[membership]\nconnection = \"Data Source=/m.db\"\n").Membership.Provider);

        string root = Directory.CreateTempSubdirectory("lattice-test-").FullName;
        var paths = new LatticePaths(root);
        Directory.CreateDirectory(Path.GetDirectoryName(paths.MembershipFile)!);
        File.WriteAllText(paths.MembershipFile, "");
        Assert.Equal(MembershipProvider.Sqlite, SettingsFile.Parse(Peers, "node1.toml", 1, paths).Settings!.Membership.Provider);
        Directory.Delete(root, recursive: true);
    }

    [Fact]
    public void Sqlite_is_refused_when_a_peer_is_on_another_host()
    {
        // An address reserved for documentation (RFC 5737), which no host has.
        string error = Errors(
                Peers.Replace("127.0.0.1:5002", "192.0.2.7:5001", StringComparison.Ordinal) + "[membership]\nprovider = \"sqlite\"\n"
            )
            .Single(e => e.Contains("membership.provider", StringComparison.Ordinal));
        Assert.Contains(
            "node 2 (192.0.2.7:5001) is not on this host. Use provider = \"lattice\", which needs no database.",
            error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Nodes_on_one_host_may_share_a_file_from_whichever_host_the_settings_are_checked() =>
        Assert.Empty(Errors(Peers.Replace("127.0.0.1", "192.0.2.7", StringComparison.Ordinal)));

    [Fact]
    public void A_loopback_address_is_refused_when_a_peer_is_on_another_host()
    {
        string text =
            Peers.Replace("127.0.0.1:5002", "192.0.2.7:5001", StringComparison.Ordinal)
            + "[membership]\nprovider = \"postgresql\"\nconnection = \"Host=db\"\n";
        Assert.Contains(
            "node 1 has the loopback address 127.0.0.1:5001, which node 2 (192.0.2.7:5001) cannot reach",
            Assert.Single(Errors(text)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unreadable_file_is_reported_with_the_command_that_creates_one()
    {
        SettingsResult read = SettingsFile.Load("/nowhere/node7.toml", 7, Paths);

        Assert.Null(read.Settings);
        Assert.Contains("lattice config generate 7 /nowhere/node7.toml", Assert.Single(read.Errors).ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node2.toml", 2)]
    [InlineData("/etc/lattice/node2.toml", 2)]
    [InlineData("mine.toml", 1)]
    public void The_node_id_comes_from_the_file_name_or_the_first_peer(string file, int node)
    {
        Assert.Equal(node, SettingsFile.Parse(Peers, file, node: null, Paths).Settings!.Node);
    }

    [Fact]
    public void An_IPv6_address_needs_brackets()
    {
        Assert.Equal(("::1", 5001), HostPort.Parse("[::1]:5001"));
        Assert.Equal("[::1]:30001", PeerSettings.WithDefaultGateway(1, "[::1]:5001").Gateway);
    }

    [Fact]
    public void By_default_no_language_model_is_used_and_values_are_redacted()
    {
        NodeSettings settings = Read(Peers);

        Assert.Equal(new AiSettings(AiProvider.None, null, "", "", TimeSpan.FromSeconds(20)), settings.Ai);
        Assert.True(settings.Verification.RedactValues);
    }

    [Theory]
    [InlineData("provider = \"openai\"\nmodel = \"m\"\napi_key_env = \"OPENAI_API_KEY\"", AiProvider.OpenAi, null)]
    [InlineData(
        "provider = \"openai\"\nmodel = \"m\"\nendpoint = \"http://127.0.0.1:8000/v1\"",
        AiProvider.OpenAi,
        "http://127.0.0.1:8000/v1"
    )]
    [InlineData(
        "provider = \"anthropic\"\nmodel = \"m\"\napi_key_env = \"K\"\nendpoint = \"https://models.example/\"",
        AiProvider.Anthropic,
        "https://models.example/"
    )]
    [InlineData("provider = \"ollama\"\nmodel = \"m\"\ntimeout_seconds = 60", AiProvider.Ollama, null)]
    public void A_language_model_is_configured_by_provider_endpoint_and_model(string keys, AiProvider provider, string? endpoint)
    {
        NodeSettings settings = Read($"{Peers}[ai]\n{keys}\n");

        Assert.Equal((provider, endpoint, "m"), (settings.Ai.Provider, settings.Ai.Endpoint?.OriginalString, settings.Ai.Model));
        Assert.Equal(settings.Ai, SettingsFile.Parse(SettingsPrinter.Print(settings), "node1.toml", 1, Paths).Settings!.Ai);
    }

    [Theory]
    [InlineData("provider = \"openai\"\napi_key_env = \"K\"", "ai.model: missing")]
    [InlineData("provider = \"openai\"\nmodel = \"m\"", "ai.api_key_env: missing")]
    [InlineData("provider = \"watson\"", "ai.provider")]
    [InlineData("endpoint = \"models.example\"", "is not an address of the form")]
    [InlineData("endpoint = \"ftp://models.example\"", "is not an address of the form")]
    [InlineData("endpoint = \"https://me:secret@models.example\"", "is not an address of the form")]
    [InlineData("provider = \"openai\"\nmodel = \"m\"\napi_key_env = \"K\"\nendpoint = \"http://models.example/v1\"", "unencrypted")]
    [InlineData("timeout_seconds = 0", "ai.timeout_seconds")]
    public void Invalid_model_settings_are_reported_at_startup(string keys, string mistake) =>
        Assert.Contains(mistake, Assert.Single(Errors($"{Peers}[ai]\n{keys}\n")), StringComparison.Ordinal);

    [Fact]
    public void A_bucket_without_a_key_needs_an_explicit_choice()
    {
        string text = $"{Peers}[archive]\ntarget = \"s3://east/lattice\"\n";

        Assert.Contains("allow_unencrypted", Assert.Single(Errors(text)), StringComparison.Ordinal);
        Assert.True(Read($"{text}allow_unencrypted = true\n").Archive.IsOn);
    }

    [Fact]
    public void A_standby_of_an_encrypted_archive_must_encrypt_its_own()
    {
        string text = $"{Peers}[standby]\nsource = \"s3://west/lattice\"\nkey_file = \"/key\"\n[archive]\ntarget = \"s3://east/lattice\"\n";

        Assert.Contains("archive.key_file: missing", Assert.Single(Errors(text)), StringComparison.Ordinal);
    }

    [Fact]
    public void An_API_key_in_the_file_is_refused_and_not_repeated()
    {
        string error = Assert.Single(Errors($"{Peers}[ai]\napi_key_env = \"sk-abc-123\"\n"));

        Assert.Contains("not the name of an environment variable", error, StringComparison.Ordinal);
        Assert.DoesNotContain("sk-abc-123", error, StringComparison.Ordinal);
    }

    private static NodeSettings Read(string text)
    {
        SettingsResult read = SettingsFile.Parse(text, "node1.toml", 1, Paths);
        Assert.Empty(read.Errors);
        return read.Settings!;
    }

    private static string[] Errors(string text, int node = 1) =>
        [.. SettingsFile.Parse(text, "node1.toml", node, Paths).Errors.Select(e => e.ToString())];
}

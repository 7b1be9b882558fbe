using Etcdserverpb;
using Google.Protobuf;
using Lattice.Embedded.Security;
using Lattice.Etcd.Snapshots;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Calls;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Etcd.Tests;

/// <summary><c>lattice etcd import</c> with a snapshot of a real etcd.</summary>
[Full(Part.Etcd)]
public sealed class ImportTests(ImportTests.UsedEtcd etcd) : IClassFixture<ImportTests.UsedEtcd>
{
    [Fact]
    public async Task All_nodes_have_the_history_leases_and_users_also_after_a_restore_and_can_export_them()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(3);
        await cluster[2].PutAsync("trial", "");
        Assert.Contains(
            "needs an empty key space",
            await ImportAsync(cluster.Nodes, etcd.Snapshot, succeeds: false),
            StringComparison.Ordinal
        );
        await Tool.EtcdctlAsync(cluster[2].Url, "del trial");

        Assert.Contains("leases: 1, users: 2, roles: 2", await ImportAsync(cluster.Nodes, etcd.Snapshot), StringComparison.Ordinal);

        await Assert.AllAsync([1, 2, 3], node => AssertSameAsync(cluster[node].Url));
        Assert.Equal("etcdserver: user name is empty", await ErrorOfAsync(() => cluster[3].GetAsync("shop/lock")));
        using var folder = new TestFolder();
        await Tool.EtcdctlAsync(cluster[1].Url, $"--user root:root snapshot save {folder.File("db")}");
        using var again = new RealEtcd();
        await again.StartAsync(folder.File("db"));
        await AssertSameAsync(again.Connection.Url);

        await cluster.Nodes.RestoreAsync(await cluster.Nodes.BackUpAsync());
        await Tool.EtcdctlAsync(cluster[2].Url, "--user shop:secret lease revoke 4d");
        Assert.Equal("", await Tool.EtcdctlAsync(cluster[3].Url, "--user shop:secret get shop/lock"));
    }

    [Fact]
    public async Task An_import_that_loses_its_leader_shows_nothing_and_can_begin_again()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(3);
        await cluster.Nodes.WaitUntilLedAsync();
        int leader = await cluster.Nodes.LeaderOfAsync(cluster.Group);
        int other = (leader % 3) + 1;
        await using Client.LatticeClient client = await cluster.Nodes.ConnectAsync(other);
        await using FileStream file = File.OpenRead(etcd.Snapshot);
        Protos.ImportPiece[] pieces = [.. new SnapshotImport(file).Pieces(id: 1, 40 << 10)];
        await Assert.AllAsync(pieces[..^1], async piece => Assert.True((await SendAsync(client, piece)).HasChanged));
        Assert.Empty((await cluster[other].GetAllAsync()).Kvs);

        await cluster.Nodes.StopAsync(leader);

        Assert.False((await SendAsync(client, pieces[^1])).HasChanged);
        Assert.Empty((await cluster[other].GetAllAsync()).Kvs);
        await Assert.AllAsync(pieces.SelectMany(piece => new[] { piece, piece }), async piece =>
            Assert.True((await SendAsync(client, piece)).HasChanged)
        );
        await cluster.Nodes.StartAsync(leader);
        await AssertSameAsync(cluster[leader].Url);
    }

    [Fact]
    public async Task An_import_that_meets_a_full_disk_names_it_and_succeeds_later()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync();
        await cluster[1].PutAsync("trial", "");
        await Tool.EtcdctlAsync(cluster[1].Url, "del trial");
        await cluster.Nodes.RestartAsync(isDiskFull: true);

        Assert.Contains("reserve_mb", await ImportAsync(cluster.Nodes, etcd.Snapshot, succeeds: false), StringComparison.Ordinal);
        Assert.Empty((await cluster[1].GetAllAsync()).Kvs);

        await cluster.Nodes.RestartAsync(isDiskFull: false);
        await ImportAsync(cluster.Nodes, etcd.Snapshot);
        await AssertSameAsync(cluster[1].Url);
    }

    [Fact]
    public async Task An_import_whose_slot_moves_to_another_group_shows_nothing_or_everything()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync();
        await cluster.Nodes.WaitUntilLedAsync();
        await using Client.LatticeClient client = await cluster.Nodes.ConnectAsync();
        await using FileStream file = File.OpenRead(etcd.Snapshot);
        Protos.ImportPiece[] pieces = [.. new SnapshotImport(file).Pieces(id: 1, 40 << 10)];
        await Assert.AllAsync(pieces[..^1], async piece => Assert.True((await SendAsync(client, piece)).HasChanged));
        uint from = cluster.Group;

        await cluster.OperateAsync(OperationKind.MergeGroups, r => r with { Group = from, Into = 3 - from }, () => cluster.Group != from);

        if (!(await SendAsync(client, pieces[^1])).HasChanged)
        {
            Assert.Empty((await cluster[1].GetAllAsync()).Kvs);
            await ImportAsync(cluster.Nodes, etcd.Snapshot);
        }

        await cluster.OperateAsync(OperationKind.SplitGroup, r => r with { Group = 3 - from }, () => GroupsOf(cluster) == 2);
        await cluster.Nodes.StopAsync(1);
        await cluster.Nodes.StartAsync(1);
        await AssertSameAsync(cluster[1].Url);

        static int GroupsOf(EtcdCluster cluster) => cluster.Nodes[1].Host.Catalog.Groups.Length;
    }

    [Fact]
    public async Task A_snapshot_that_is_too_large_or_damaged_changes_nothing()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s => s with { Etcd = s.Etcd with { QuotaBytes = 1 << 20 } });
        using var folder = new TestFolder();
        byte[] whole = await File.ReadAllBytesAsync(etcd.Snapshot);
        (byte[] File, string Error)[] rows =
        [
            (whole, "more than the 1 MiB of [etcd] quota_mb"),
            (whole[..^32], "has no checksum"),
            (whole[..^4096], "its end is missing"),
            (whole[..(1 << 20)], "its end is missing"),
            ([.. whole[..^33], (byte)~whole[^33], .. whole[^32..]], "its checksum does not match"),
            ([], "does not begin like a database of etcd"),
            ([.. "key,value\n"u8], "does not begin like a database of etcd"),
        ];
        foreach ((byte[] content, string error) in rows)
        {
            await File.WriteAllBytesAsync(folder.File("db"), content);
            Assert.Contains(error, await ImportAsync(cluster.Nodes, folder.File("db"), succeeds: false), StringComparison.Ordinal);
        }

        Assert.Equal(2, await cluster[1].PutAsync("first", ""));
    }

    [Fact]
    public async Task Users_of_an_etcd_without_authentication_get_into_a_cluster_with_tokens_only_after_a_confirmation()
    {
        using var folder = new TestFolder();
        using var open = new RealEtcd();
        await open.StartAsync();
        string[] commands =
        [
            "user add mallory:secret",
            "role add root",
            "user grant-role mallory root",
            $"snapshot save {folder.File("db")}",
        ];
        await Assert.AllAsync(commands, command => Tool.EtcdctlAsync(open.Connection.Url, command));
        var tokens = new TokenFile(folder.File("tokens.json"));
        await File.WriteAllTextAsync(folder.File("token"), tokens.Create("operator", LatticeRole.Admin, null, DateTimeOffset.UtcNow));
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s =>
            s with
            {
                Security = s.Security with { TokensFile = tokens.Path },
            }
        );
        string[] asOperator = ["--token-file", folder.File("token")];

        Assert.Matches("(?s)mallory.*Not confirmed", await ImportAsync(cluster.Nodes, folder.File("db"), succeeds: false, asOperator));
        await Tool.EtcdctlAsync(cluster[1].Url, "--user mallory:secret get k", succeeds: false);

        await ImportAsync(cluster.Nodes, folder.File("db"), succeeds: true, [.. asOperator, "--yes"]);
        await Tool.EtcdctlAsync(cluster[1].Url, "--user mallory:secret get k");
    }

    [Fact]
    public async Task The_users_that_an_import_replaces_are_withdrawn()
    {
        using var folder = new TestFolder();
        string url = $"http://127.0.0.1:{Ports.Free()}";
        await using TokenCluster cluster = await TokenCluster.StartAsync(1, s =>
            s with
            {
                Etcd = s.Etcd with { Address = new Uri(url).Authority },
            }
        );
        await File.WriteAllTextAsync(folder.File("token"), cluster.OperatorToken);
        await Tool.EtcdctlAsync(url, $"--user root:{cluster.OperatorToken} user add former:secret");
        ILoginWithdrawals withdrawals = cluster.Nodes[1].Services.GetRequiredService<ILoginWithdrawals>();

        await ImportAsync(cluster.Nodes, etcd.Snapshot, succeeds: true, ["--token-file", folder.File("token"), "--yes"]);

        await Eventually.HoldsAsync(() => withdrawals.Known.Count == 1, Deadline, "the former user is withdrawn");
    }

    [Fact]
    public async Task A_snapshot_of_a_cluster_with_tokens_is_protected_by_its_users_and_its_import_withdraws_none()
    {
        using var folder = new TestFolder();
        string url = $"http://127.0.0.1:{Ports.Free()}";
        await using TokenCluster cluster = await TokenCluster.StartAsync(1, s =>
            s with
            {
                Etcd = s.Etcd with { Address = new Uri(url).Authority },
            }
        );
        await File.WriteAllTextAsync(folder.File("token"), cluster.OperatorToken);
        foreach (string command in (string[])["user add root:secret", "user grant-role root root", $"snapshot save {folder.File("db")}"])
        {
            await Tool.EtcdctlAsync(url, $"--user operator:{cluster.OperatorToken} {command}");
        }

        string[] asOperator = ["--token-file", folder.File("token")];
        string question = await ImportAsync(cluster.Nodes, folder.File("db"), succeeds: false, asOperator);
        Assert.Matches("(?s)withdrawn since: root.*Not confirmed", question);
        Assert.DoesNotContain("Authentication is off", question, StringComparison.Ordinal);

        await ImportAsync(cluster.Nodes, folder.File("db"), succeeds: true, [.. asOperator, "--yes"]);

        await Tool.EtcdctlAsync(url, "--user root:secret get k");
        Assert.Equal(0, cluster.Nodes[1].Services.GetRequiredService<ILoginWithdrawals>().Known.Count);
    }

    [Fact]
    public void Damage_in_a_file_without_a_checksum_gives_no_other_exception()
    {
        byte[] database = File.ReadAllBytes(etcd.Snapshot)[..^32];
        var random = new Random(1);
        int found = 0;
        for (int i = 0; i < 500; i++)
        {
            int at = (4096 * random.Next(database.Length / 4096 / (i % 2 == 0 ? 1 : 20))) + random.Next(64);
            byte bit = (byte)(1 << random.Next(8));
            database[at] ^= bit;
            Exception? failure = Record.Exception(() => new SnapshotImport(new MemoryStream(database)));
            Assert.True(failure is null or InvalidDataException, $"{failure}");
            (database[at], found) = ((byte)(database[at] ^ bit), found + (failure is null ? 0 : 1));
        }

        Assert.InRange(found, 10, 500);
    }

    private static Task<EtcdResult> SendAsync(Client.LatticeClient client, Protos.ImportPiece piece) =>
        client.Administration.ImportEtcdAsync(new EtcdImport(piece.ToByteArray(), null), default);

    private static async Task<string> ImportAsync(InProcessCluster cluster, string file, bool succeeds = true, params string[] options)
    {
        string[] arguments = ["etcd", "import", file, "--timeout", "60", "--endpoints", cluster.Settings(1).Self.Gateway, .. options];
        string built = AppContext.BaseDirectory.Replace("tests/Lattice.Etcd.Tests", "Lattice.Cli", StringComparison.Ordinal);
        using var lattice = new Tool(Environment.GetEnvironmentVariable("LATTICE_BINARY") ?? Path.Combine(built, "lattice"), arguments);
        return await lattice.CompleteAsync(succeeds);
    }

    private async Task AssertSameAsync(string url)
    {
        string[] commands =
        [
            "--user root:root get shop/ --prefix -w fields",
            "--user root:root get shop/ --prefix -w fields --rev 150",
            "--user root:root get shop/ --prefix -w fields --rev 100",
            "--user root:root user get shop --detail",
            "--user shop:secret lease list",
        ];
        await Assert.AllAsync(commands, async command =>
            Assert.Equal(await AnswerAsync(etcd.Url, command), await AnswerAsync(url, command))
        );
        Assert.Contains(
            "compacted",
            await Tool.EtcdctlAsync(url, "--user root:root get k --rev 99", succeeds: false),
            StringComparison.Ordinal
        );
        Assert.Contains("denied", await Tool.EtcdctlAsync(url, "--user shop:secret get large", succeeds: false), StringComparison.Ordinal);

        static async Task<IEnumerable<string>> AnswerAsync(string url, string command) =>
            (await Tool.EtcdctlAsync(url, command))
                .Split('\n')
                .Where(line => line.Split(' ')[0] is not ("\"ClusterID\"" or "\"MemberID\"" or "\"RaftTerm\""));
    }

    /// <summary>An etcd with a compacted history, deleted keys, a large value, a lease and users.</summary>
    public sealed class UsedEtcd : IAsyncLifetime, IDisposable
    {
        private readonly RealEtcd _server = new();
        private readonly TestFolder _folder = new();

        public string Snapshot => _folder.File("snapshot.db");

        public string Url => _server.Connection.Url;

        public async Task InitializeAsync()
        {
            await _server.StartAsync();
            Connection to = _server.Connection;
            for (int i = 0; i < 600; i++)
            {
                await (
                    i % 7 == 0
                        ? to.Kv.DeleteRangeAsync(new() { Key = Bytes($"shop/{i % 90}") }).ResponseAsync
                        : (Task)to.PutAsync($"shop/{i % 90}", $"{i, 500}")
                );
            }

            await to.PutAsync("large", new string('x', 1_400_000));
            await to.PutAsync("shop/lock", "", (await to.Leases.LeaseGrantAsync(new LeaseGrantRequest { ID = 77, TTL = 3600 })).ID);
            string[] commands =
            [
                "compaction 100",
                "user add root:root",
                "user add shop:secret",
                "role add shop",
                "role grant-permission shop readwrite shop/ --prefix",
                "user grant-role shop shop",
                "auth enable",
                $"--user root:root snapshot save {Snapshot}",
            ];
            await Assert.AllAsync(commands, command => Tool.EtcdctlAsync(Url, command));
        }

        public Task DisposeAsync() => Task.CompletedTask;

        public void Dispose()
        {
            _server.Dispose();
            _folder.Dispose();
        }
    }
}

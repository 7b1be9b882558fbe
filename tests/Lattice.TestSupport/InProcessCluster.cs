using System.Globalization;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Silo.Configuration;

namespace Lattice.TestSupport;

/// <summary>Nodes of one cluster in this process, with real loopback ports and folders.</summary>
public sealed class InProcessCluster : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TestFolder _folder = new();
    private readonly Dictionary<int, InProcessNode> _running = [];
    private string _membership = "";
    private readonly List<PeerSettings> _peers = [];
    private long? _reserve;

    public InProcessCluster(int nodes = 3, MembershipSettings? database = null)
    {
        for (int id = 1; id <= nodes; id++)
        {
            _peers.Add(new PeerSettings(id, Address(), Address()));
        }

        KeepMembershipIn(database);
    }

    /// <summary>Membership in an SQLite file, as in clusters that were created with version 0.1.</summary>
    public static MembershipSettings Sqlite { get; } = new(MembershipProvider.Sqlite, "");

    public string MembershipFile => _folder.File("membership", "membership.db");

    public IReadOnlyList<int> Nodes => [.. _peers.Select(p => p.Id)];

    public InProcessNode this[int node] => _running[node];

    /// <summary>Whether nodes started from now on verify their execution.</summary>
    public bool Verifies { get; set; } = true;

    /// <summary>How nodes started from now on confirm their leadership for a read.</summary>
    public string ReadMode { get; init; } = "read-index";

    /// <summary>Changes the <c>[cluster]</c> settings of all nodes.</summary>
    public Func<ClusterSettings, ClusterSettings> Configure { get; init; } = static settings => settings;

    /// <summary>Changes any settings of a node.</summary>
    public Func<NodeSettings, NodeSettings> ConfigureNode { get; init; } = static settings => settings;

    /// <summary>Sets the membership database of nodes started from now on; null: the cluster itself.</summary>
    public void KeepMembershipIn(MembershipSettings? database) =>
        _membership = database?.Provider switch
        {
            null or MembershipProvider.Lattice => "provider = \"lattice\"",
            MembershipProvider.Sqlite => $"provider = \"sqlite\"\nconnection = 'Data Source={MembershipFile}'",
            _ => $"provider = \"postgresql\"\nconnection = \"{database.Connection}\"",
        };

    /// <summary>Adds what an application has to the silos that start from now on.</summary>
    public Action<ISiloBuilder>? ConfigureSilo { get; set; }

    public string DataOf(int node) => _folder.File($"node-{node}");

    public NodeSettings Settings(int node)
    {
        string text = $"""
            [cluster]
            name = "test"
            shards = 2
            {string.Join(
                '\n',
                _peers.Select(p =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"[[cluster.peers]]\nid = {p.Id}\naddress = \"{p.Address}\"\ngateway = \"{p.Gateway}\""
                    )
                )
            )}
            [membership]
            {_membership}
            [storage]
            data_dir = '{DataOf(node)}'
            max_wal_size_mb = 4
            [consensus]
            read_mode = "{ReadMode}"
            [verification]
            enabled = {(Verifies ? "true" : "false")}
            [metrics]
            address = "{Address()}"
            """;
        SettingsResult read = SettingsFile.Parse(text, $"node{node}.toml", node, new LatticePaths(_folder.Path));
        Assert.True(read.Errors.Count == 0, string.Join('\n', read.Errors));
        StorageSettings storage = read.Settings!.Storage with { ReserveBytes = _reserve ?? read.Settings.Storage.ReserveBytes };
        return ConfigureNode(read.Settings with { Cluster = Configure(read.Settings.Cluster), Storage = storage });
    }

    public async Task StartAsync(params int[] nodes)
    {
        InProcessNode[] started = await Task.WhenAll(
            (nodes.Length > 0 ? nodes : [.. Nodes]).Select(node => InProcessNode.StartAsync(Settings(node), ConfigureSilo))
        );
        foreach (InProcessNode node in started)
        {
            _running[node.Id] = node;
        }
    }

    public async Task StopAsync(int node)
    {
        _running.Remove(node, out InProcessNode? stopped);
        await stopped!.DisposeAsync();
    }

    /// <summary>Restarts all nodes. A full disk is a reserve above the free space, which still leaves room for deletes.</summary>
    public async Task RestartAsync(bool isDiskFull, bool allowsDeletes = true)
    {
        _reserve = isDiskFull ? new DriveInfo(_folder.Path).AvailableFreeSpace * (allowsDeletes ? 3 : 6) / 2 : null;
        foreach (int node in Nodes)
        {
            await StopAsync(node);
        }

        await StartAsync();
        await WaitUntilLedAsync();
    }

    /// <summary>Adds a node that the running ones do not know.</summary>
    public int AddNode()
    {
        int node = _peers.Count + 1;
        _peers.Add(new PeerSettings(node, Address(), Address()));
        return node;
    }

    /// <summary>Connects a client to the gateways of these nodes, or of all if none is given.</summary>
    public Task<LatticeClient> ConnectAsync(params int[] nodes) => ConnectWithAsync(token: null, nodes);

    /// <inheritdoc cref="ConnectAsync"/>
    public Task<LatticeClient> ConnectWithAsync(string? token, params int[] nodes)
    {
        var options = new LatticeClientOptions
        {
            ClusterName = "test",
            Token = token,
            RequestTimeout = Timeout,
        };
        foreach (PeerSettings peer in _peers.Where(p => nodes.Length == 0 || nodes.Contains(p.Id)))
        {
            options.Gateways.Add(peer.Gateway);
        }

        return LatticeClient.ConnectAsync(options);
    }

    /// <summary>Waits until all running nodes agree on the leader of every group.</summary>
    public Task WaitUntilLedAsync() =>
        Eventually.HoldsAsync(
            () =>
                _running.Values.All(node =>
                    node.Host.Catalog.IsBootstrapped
                    && Enumerable
                        .Range(0, node.Host.Catalog.Groups.Length + 1)
                        .All(group =>
                            _running.Values.Select(n => n.Host.LeaderOf((uint)group)).Distinct().Count() == 1
                            && node.Host.LeaderOf((uint)group) != 0
                        )
                ),
            Timeout,
            "every group has a leader that all nodes know"
        );

    public bool Leads(int node, uint group) => KnownLeaderOf(group) == node;

    /// <summary>Waits for a group's leader. A healthy group also has none for a moment, while the cluster spreads its leaders.</summary>
    public Task<int> LeaderOfAsync(uint group) =>
        Eventually.HoldsAsync(() => Task.FromResult(KnownLeaderOf(group)), leader => leader != 0, Timeout, $"group {group} has a leader");

    /// <summary>Has the leader of a group hand over to the next node, and waits until another node leads.</summary>
    public async Task ChangeLeaderAsync(uint group)
    {
        int former = await LeaderOfAsync(group);
        await Eventually.HoldsAsync(HasLeft, Timeout, $"group {group} has another leader");

        // The request is repeated, because a leader abandons a transfer if the target does not catch up in time.
        bool HasLeft()
        {
            this[former].Host.Administration.TransferLeadership(group, (former % _peers.Count) + 1);
            int leader = KnownLeaderOf(group);
            return leader != 0 && leader != former;
        }
    }

    public static Task<ClusterStatus> WaitForStatusAsync(LatticeClient client, Func<ClusterStatus, bool> wanted, string what) =>
        Eventually.HoldsAsync(() => client.Administration.StatusAsync(), wanted, Timeout, what);

    /// <summary>Reads a backup of node 1 up to the first part that is not empty.</summary>
    public static async Task<BackupPart> FirstBytesAsync(LatticeClient client, Guid backup)
    {
        for (long number = 0; ; number++)
        {
            if (await client.Administration.ReadBackupAsync(1, backup, number) is { } part and not { Pieces: [], IsLast: false })
            {
                return part;
            }
        }
    }

    /// <summary>Returns the snapshot file that a backup of node 1 contains.</summary>
    public async Task<byte[]> BackUpAsync(string? token = null)
    {
        await using LatticeClient client = await ConnectWithAsync(token);
        var id = Guid.NewGuid();
        Assert.Null((await client.Administration.OpenBackupAsync(1, id, "test")).Refusal);
        List<BackupPart> parts = [];
        while (parts is not [.., { IsLast: true }])
        {
            parts.Add(await client.Administration.ReadBackupAsync(1, id, parts.Count));
        }

        await client.Administration.CloseBackupAsync(1, id, true);
        return [.. parts.SelectMany(part => part.Pieces).SelectMany(piece => piece)];
    }

    public async Task StopAndRestoreAsync(int node, byte[] backup)
    {
        await StopAsync(node);
        Directory.Delete(DataOf(node), recursive: true);
        string snapshots = Directory.CreateDirectory(Path.Combine(DataOf(node), "snapshots")).FullName;
        await File.WriteAllBytesAsync(Path.Combine(snapshots, "latest.snap"), backup);
    }

    /// <summary>Replaces the data of all nodes, and starts them again.</summary>
    public async Task RestoreAsync(byte[] backup)
    {
        foreach (int node in Nodes)
        {
            await StopAndRestoreAsync(node, backup);
        }

        await StartAsync();
        await WaitUntilLedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Values.Select(node => node.DisposeAsync().AsTask()));
        _folder.Dispose();
    }

    /// <summary>The leader as one running node knows it; 0: none.</summary>
    private int KnownLeaderOf(uint group) => _running.Values.First().Host.LeaderOf(group);

    private static string Address() => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Free()}");
}

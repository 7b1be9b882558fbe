using System.Net;
using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Membership;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

/// <summary>Orleans stops a silo that reads its own death in a later version of the membership table than it knows.</summary>
[Collection(LatticeCluster.Name)]
public sealed class LostWritesTests(LatticeFixture shared) : IDisposable
{
    private readonly string _service = LatticeFixture.NewService();
    private readonly List<IHost> _silos = [];

    public void Dispose() => _silos.ForEach(silo => silo.Dispose());

    [Fact]
    [Full(Part.Restore)]
    public async Task After_a_restore_all_former_silos_are_dead_and_new_ones_live()
    {
        await using LatticeFixture lattice = await StartClusterAsync();
        IMembershipTable unchanged = await JoinAsync(lattice, 1);
        byte[] backup = await lattice.Nodes.BackUpAsync();
        IMembershipTable startedLater = await JoinAsync(lattice, 2);
        int known = (await startedLater.ReadAllAsync()).Version.Version;

        await lattice.Nodes.RestoreAsync(backup);

        IMembershipTable next = await JoinAsync(lattice, 3);
        Assert.Equal(3, Assert.Single(Living(await next.ReadAllAsync())));
        await AssertStopsAsync(unchanged, 1, known);
        await AssertStopsAsync(startedLater, 2, known);
        Assert.Equal(3, Assert.Single(Living(await next.ReadAllAsync())));
    }

    [Fact]
    [Full(Part.Restore)]
    public async Task A_silo_stops_after_a_restore_of_a_moment_before_the_first_silo()
    {
        await using LatticeFixture lattice = await StartClusterAsync();
        byte[] backup = await lattice.Nodes.BackUpAsync();
        IMembershipTable silo = await JoinAsync(lattice, 1);

        await lattice.Nodes.RestoreAsync(backup);

        await AssertStopsAsync(silo, 1, known: 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Full(Part.Restore)]
    public async Task A_running_silo_stops_with_any_membership_and_without_a_read_of_its_table(bool hasOwnMembership)
    {
        await using LatticeFixture lattice = await StartClusterAsync();
        var stop = new RecordedStop();
        await using TestCluster application = await TestSilos.StartAsync(
            lattice.Client,
            _service,
            silo =>
                silo.AddLatticeGrainStorage("carts")
                    .Configure<ClusterMembershipOptions>(o => o.TableRefreshTimeout = TimeSpan.FromDays(1))
                    .Services.AddSingleton<IFatalErrorHandler>(stop),
            hasOwnMembership: hasOwnMembership
        );

        await lattice.Nodes.RestoreAsync(await lattice.Nodes.BackUpAsync());

        Assert.Contains("dead", await stop.Reason.Task.WaitAsync(OrderApplication.Timeout), StringComparison.OrdinalIgnoreCase);
        await application.KillSiloAsync(application.Silos[0]);
    }

    [Fact]
    public void Only_a_history_that_may_lack_writes_declares_the_silos_of_a_table_dead()
    {
        SiloTable table = SiloTable.Empty.With(Entry(1)) with { History = 2 };

        Assert.Empty(LivingIn(table, new HistoryIds(5, Ended: [2, 3], Kept: [3])));
        Assert.Empty(LivingIn(table, new HistoryIds(5, Ended: [], Kept: [])));
        Assert.Equal([1], LivingIn(table, new HistoryIds(2, Ended: [], Kept: [])));
        Assert.Equal([1], LivingIn(table, new HistoryIds(5, Ended: [2, 3], Kept: [3, 2])));

        // Nodes and silos of version 0.6.0.
        Assert.Equal([1], LivingIn(table, new HistoryIds(3, Ended: [2], Kept: null)));
        Assert.Equal([1], LivingIn(table with { History = 0 }, new HistoryIds(3, Ended: [2], Kept: [])));

        static int[] LivingIn(SiloTable table, HistoryIds history) => Living(table.ToData(table.In(history).Silos));
    }

    /// <summary>Silos of version 0.6.0 know no histories. One that is missing in a later table stops too.</summary>
    [Fact]
    public void A_promotion_leaves_a_table_that_is_later_than_those_of_the_lost_time_and_that_no_silo_enters_again()
    {
        SiloTable promoted = SiloTable.Empty.With(Entry(1));
        SiloTable lost = promoted.With(Entry(2)).With(Entry(3));

        var after = SiloTable.Decode(LostSilos.DeclareDead(promoted.Encode(), skipsLostVersions: true));

        Assert.InRange(after.Version, lost.Version + 1, int.MaxValue);
        Assert.Null(after.Restore(lost, lost.Silos[^1]));
    }

    /// <summary>A promotion by nodes of version 0.6.0 changes the table like this, and does not tell the silos what it has lost.</summary>
    [Fact]
    public async Task A_table_that_has_gone_back_stops_the_silos_of_the_lost_time_also_those_that_only_read_the_stored_one()
    {
        byte[] key = Encoding.UTF8.GetBytes($"{_service}/members/blue");
        await JoinAsync(shared, 1);
        byte[] former = (await shared.Client.GetAsync(key))!.Value.ToArray();
        await JoinAsync(shared, 2);
        IMembershipTable last = await JoinAsync(shared, 3);

        await shared.Client.PutAsync(key, LostSilos.DeclareDead(former)!);

        await last.ReadAllAsync();
        var stored = SiloTable.Decode((await shared.Client.GetAsync(key))!.Value.Span);
        Assert.Equal([SiloStatus.Dead, SiloStatus.Dead, SiloStatus.Dead], stored.Silos.Select(silo => silo.Status));
        await AssertStopsAsync(last, 3, known: 3);
    }

    /// <summary>A new cluster serves a moment before it has its first history.</summary>
    private static async Task<LatticeFixture> StartClusterAsync()
    {
        var lattice = new LatticeFixture();
        await lattice.InitializeAsync();
        await Eventually.HoldsAsync(() => lattice.Nodes[1].Host.HistoryId != 0, OrderApplication.Timeout, "the cluster has a history");
        return lattice;
    }

    private static async Task AssertStopsAsync(IMembershipTable table, int silo, int known)
    {
        await table.UpdateIAmAliveAsync(Entry(silo));
        MembershipTableData read = await table.ReadAllAsync();

        Assert.Equal(SiloStatus.Dead, read.TryGet(Entry(silo).SiloAddress)?.Item1.Status);
        Assert.InRange(read.Version.Version, known + 1, int.MaxValue);
    }

    private static int[] Living(MembershipTableData table) =>
        [.. table.Members.Where(row => row.Item1.Status != SiloStatus.Dead).Select(row => row.Item1.SiloAddress.Generation)];

    private static MembershipEntry Entry(int silo) =>
        new()
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, 5000 + silo, silo),
            SiloName = "silo",
            HostName = "host",
            Status = SiloStatus.Active,
        };

    private async Task<IMembershipTable> JoinAsync(LatticeFixture lattice, int silo)
    {
        _silos.Add(lattice.BuildSilo(_ => { }, _service));
        IMembershipTable table = _silos[^1].Services.GetRequiredService<IMembershipTable>();
        Assert.True(await table.InsertRowAsync(Entry(silo), (await table.ReadAllAsync()).Version.Next()));
        return table;
    }
}

using System.Net;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Membership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Lattice.Orleans.Tests;

[Collection(LatticeCluster.Name)]
public sealed class MembershipTableTests : IDisposable
{
    private static readonly DateTime Start = new(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);

    private readonly LatticeFixture _lattice;
    private readonly IHost _silo;
    private readonly IMembershipTable _table;
    private readonly string _service = LatticeFixture.NewService();

    public MembershipTableTests(LatticeFixture lattice)
    {
        _lattice = lattice;
        _silo = lattice.BuildSilo(_ => { }, _service);
        _table = _silo.Services.GetRequiredService<IMembershipTable>();
    }

    public void Dispose() => _silo.Dispose();

    [Fact]
    public async Task A_new_table_is_empty()
    {
        await _table.InitializeMembershipTableAsync(tryInitTableVersion: true);

        MembershipTableData read = await _table.ReadAllAsync();

        Assert.Empty(read.Members);
        Assert.Equal(0, read.Version.Version);
        Assert.NotNull(read.Version.VersionEtag);
    }

    [Fact]
    public void The_silos_of_a_lost_site_are_dead_in_a_later_version_of_the_table()
    {
        SiloTable before = SiloTable
            .Empty.With(Entry(1, SiloStatus.Dead))
            .With(Entry(2, SiloStatus.Active))
            .With(Entry(3, SiloStatus.Joining));

        var after = SiloTable.Decode(LostSilos.DeclareDead(before.Encode()));

        Assert.Equal((before.Id, 4), (after.Id, after.Version));
        Assert.Equal(
            [(SiloStatus.Dead, 1), (SiloStatus.Dead, 4), (SiloStatus.Dead, 4)],
            after.Silos.Select(silo => (silo.Status, silo.Changed))
        );
        Assert.Null(LostSilos.DeclareDead("""{"format":1,"silos":"of another program"}"""u8));
    }

    [Fact]
    public async Task An_inserted_silo_is_read_completely()
    {
        MembershipEntry entry = Entry(1, SiloStatus.Active);
        entry.SuspectTimes = [Tuple.Create(Address(2), Start), Tuple.Create(Address(3), Start.AddSeconds(1))];
        (entry.RoleName, entry.UpdateZone, entry.FaultZone) = ("role", 4, 5);

        Assert.True(await InsertAsync(entry));

        MembershipTableData all = await _table.ReadAllAsync();
        MembershipTableData row = await _table.ReadRowAsync(Address(1));
        Assert.Equal(1, all.Version.Version);
        foreach (MembershipTableData read in new[] { all, row })
        {
            MembershipEntry found = Assert.Single(read.Members).Item1;
            Assert.Equal(entry.ToFullString(), found.ToFullString());
            Assert.Equal(("role", 4, 5), (found.RoleName, found.UpdateZone, found.FaultZone));
        }

        Assert.Empty((await _table.ReadRowAsync(Address(2))).Members);
    }

    [Fact]
    public async Task An_insert_requires_the_version_that_was_read_and_a_new_silo()
    {
        TableVersion old = (await _table.ReadAllAsync()).Version;
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Joining)));

        Assert.False(await _table.InsertRowAsync(Entry(2, SiloStatus.Joining), old.Next()));
        Assert.False(await InsertAsync(Entry(1, SiloStatus.Joining)));
        Assert.Single((await _table.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task An_update_requires_the_versions_of_table_and_row_that_were_read()
    {
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Joining)));
        MembershipTableData first = await _table.ReadAllAsync();
        string etag = first.TryGet(Address(1))!.Item2;
        Assert.True(await _table.UpdateRowAsync(Entry(1, SiloStatus.Active), etag, first.Version.Next()));
        MembershipTableData second = await _table.ReadAllAsync();

        Assert.False(await _table.UpdateRowAsync(Entry(1, SiloStatus.Dead), etag, second.Version.Next()));
        Assert.False(await _table.UpdateRowAsync(Entry(1, SiloStatus.Dead), second.TryGet(Address(1))!.Item2, first.Version.Next()));
        Assert.False(await _table.UpdateRowAsync(Entry(2, SiloStatus.Dead), etag, second.Version.Next()));
        Assert.Equal((SiloStatus.Active, 2), (second.TryGet(Address(1))!.Item1.Status, second.Version.Version));
    }

    [Fact]
    public async Task A_heartbeat_changes_neither_version_nor_ETags()
    {
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Active)));
        MembershipTableData before = await _table.ReadAllAsync();
        DateTime now = Start.AddHours(1);

        await _table.UpdateIAmAliveAsync(new MembershipEntry { SiloAddress = Address(1), IAmAliveTime = now });
        await _table.UpdateIAmAliveAsync(new MembershipEntry { SiloAddress = Address(9), IAmAliveTime = now });

        MembershipTableData after = await _table.ReadAllAsync();
        Assert.Equal(before.Version, after.Version);
        Assert.Equal((now, SiloStatus.Active), (after.Members[0].Item1.IAmAliveTime, after.Members[0].Item1.Status));
        Assert.True(await _table.UpdateRowAsync(Entry(1, SiloStatus.Dead), before.Members[0].Item2, before.Version.Next()));
    }

    [Fact]
    public async Task The_cleanup_removes_only_dead_silos_without_a_recent_heartbeat_or_vote()
    {
        int silo = 0;
        foreach (SiloStatus status in Enum.GetValues<SiloStatus>())
        {
            Assert.True(await InsertAsync(Entry(++silo, status)));
        }

        MembershipEntry recent = Entry(++silo, SiloStatus.Dead);
        recent.IAmAliveTime = Start.AddDays(3);
        Assert.True(await InsertAsync(recent));
        MembershipEntry justDeclaredDead = Entry(++silo, SiloStatus.Dead);
        justDeclaredDead.SuspectTimes = [Tuple.Create(recent.SiloAddress, Start.AddDays(3))];
        Assert.True(await InsertAsync(justDeclaredDead));

        await _table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(Start.AddDays(1)));

        Assert.Equal(
            Enum.GetValues<SiloStatus>().Append(SiloStatus.Dead).Order(),
            (await _table.ReadAllAsync()).Members.Select(member => member.Item1.Status).Order()
        );
    }

    [Fact]
    public async Task The_table_stays_small_when_silos_restart_often()
    {
        Assert.True(await InsertAsync(Entry(0, SiloStatus.Active)));
        for (int silo = 1; silo <= 250; silo++)
        {
            Assert.True(await InsertAsync(Entry(silo, SiloStatus.Dead)));
        }

        IReadOnlyList<Tuple<MembershipEntry, string>> members = (await _table.ReadAllAsync()).Members;
        Assert.Equal(
            [Address(0), .. Enumerable.Range(51, 200).Select(Address)],
            members.Select(member => member.Item1.SiloAddress).OrderBy(address => address.Endpoint.Port)
        );
    }

    [Fact]
    public async Task Concurrent_updates_are_all_applied()
    {
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Active)));

        await Task.WhenAll(
            Enumerable
                .Range(0, 10)
                .Select(async _ =>
                {
                    bool isUpdated;
                    do
                    {
                        MembershipTableData read = await _table.ReadAllAsync();
                        Tuple<MembershipEntry, string> row = read.Members[0];
                        await _table.UpdateIAmAliveAsync(row.Item1);
                        isUpdated = await _table.UpdateRowAsync(row.Item1, row.Item2, read.Version.Next());
                    } while (!isUpdated);
                })
        );

        Assert.Equal(11, (await _table.ReadAllAsync()).Version.Version);
    }

    [Fact]
    public async Task Silos_whose_rows_were_lost_with_the_table_are_registered_again()
    {
        using IHost other = _lattice.BuildSilo(_ => { }, _service);
        IMembershipTable otherTable = other.Services.GetRequiredService<IMembershipTable>();
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Active)));
        Assert.True(await otherTable.InsertRowAsync(Entry(2, SiloStatus.Active), (await otherTable.ReadAllAsync()).Version.Next()));
        TableVersion before = (await _table.ReadAllAsync()).Version;
        await _lattice.Client.DeleteAsync($"{_service}/members/blue");

        await _table.UpdateIAmAliveAsync(Entry(1, SiloStatus.None));
        await otherTable.UpdateIAmAliveAsync(Entry(2, SiloStatus.None));

        MembershipTableData after = await _table.ReadAllAsync();
        Assert.Equal([SiloStatus.Active, SiloStatus.Active], after.Members.Select(member => member.Item1.Status));
        Assert.True(after.Version.Version > before.Version);
    }

    [Fact]
    public async Task A_silo_that_was_removed_as_dead_is_not_registered_again()
    {
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Dead)));
        await _table.CleanupDefunctSiloEntriesAsync(new DateTimeOffset(Start.AddDays(1)));

        await _table.UpdateIAmAliveAsync(Entry(1, SiloStatus.None));

        Assert.Empty((await _table.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task A_deleted_table_is_empty()
    {
        Assert.True(await InsertAsync(Entry(1, SiloStatus.Active)));

        await _table.DeleteMembershipTableEntriesAsync("green");
        Assert.Single((await _table.ReadAllAsync()).Members);
        await _table.DeleteMembershipTableEntriesAsync("blue");

        Assert.Empty((await _table.ReadAllAsync()).Members);
    }

    [Fact]
    public async Task A_client_finds_the_gateways_of_the_active_silos()
    {
        MembershipEntry hidden = Entry(1, SiloStatus.Active);
        hidden.ProxyPort = 0;
        foreach (MembershipEntry entry in new[] { hidden, Entry(2, SiloStatus.Active), Entry(3, SiloStatus.Dead) })
        {
            Assert.True(await InsertAsync(entry));
        }

        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        builder.Services.AddSingleton(_lattice.Client);
        builder.UseOrleansClient(client =>
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("blue", _service)).UseLatticeClustering()
        );
        using IHost host = builder.Build();
        IGatewayListProvider gateways = host.Services.GetRequiredService<IGatewayListProvider>();
        await gateways.InitializeGatewayListProvider();

        Assert.Equal("gwy.tcp://127.0.0.1:30002/1002", Assert.Single(await gateways.GetGateways()).ToString());
    }

    private async Task<bool> InsertAsync(MembershipEntry entry) =>
        await _table.InsertRowAsync(entry, (await _table.ReadAllAsync()).Version.Next());

    private static SiloAddress Address(int silo) => SiloAddress.New(IPAddress.Loopback, 5000 + silo, 1000 + silo);

    private static MembershipEntry Entry(int silo, SiloStatus status) =>
        new()
        {
            SiloAddress = Address(silo),
            SiloName = $"silo-{silo}",
            HostName = "host",
            Status = status,
            ProxyPort = 30000 + silo,
            StartTime = Start,
            IAmAliveTime = Start,
        };
}

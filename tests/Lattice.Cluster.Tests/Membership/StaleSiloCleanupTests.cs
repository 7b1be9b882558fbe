using System.Diagnostics;
using System.Net;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Lattice.Silo.Membership;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Membership;

/// <summary>Silos that the membership table lists as active when a node starts.</summary>
public sealed class StaleSiloCleanupTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SignInterval = TimeSpan.FromMilliseconds(750);

    [Fact]
    public async Task A_silo_with_I_am_alive_updates_counts_as_alive_even_if_it_refuses_connections()
    {
        await using var cluster = new InProcessCluster(database: InProcessCluster.Sqlite);
        NodeSettings settings = cluster.Settings(1);
        await MembershipDatabase.SetUpAsync(settings.Membership, CancellationToken.None);
        IMembershipTable table = await MembershipTables.OpenAsync(settings.Membership);
        (string host, int port) = HostPort.Parse(cluster.Settings(2).Self.Address);
        var refusing = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Parse(host), port, 1),
            SiloName = "node-2",
            HostName = "host",
            Status = SiloStatus.Active,
            ProxyPort = 1,
            StartTime = DateTime.UtcNow,
            IAmAliveTime = DateTime.UtcNow,
            SuspectTimes = [],
        };
        Assert.True(await table.InsertAsync(refusing));
        Task<InProcessNode> starting = InProcessNode.StartAsync(settings, silo =>
            silo.Configure<ClusterMembershipOptions>(o => o.IAmAliveTablePublishTimeout = SignInterval)
        );

        // The silo keeps updating its entry while the other one watches, for longer than the timeout of a silent silo.
        // It runs on the thread pool, as the node does. The threads of the test runner may be busy with other tests.
        var watched = new Stopwatch();
        await Task.Run(() =>
            Eventually.HoldsAsync(
                SignAsync,
                signedFor => signedFor > 6 * SignInterval,
                Timeout,
                "the node that starts is in the table, and the silo signed often after that"
            )
        );
        Assert.Equal(SiloStatus.Active, await StatusAsync());

        await Eventually.HoldsAsync(
            StatusAsync,
            status => status == SiloStatus.Dead,
            Timeout,
            "the silo is declared dead since it no longer signs"
        );
        await (await starting).DisposeAsync();

        async Task<TimeSpan> SignAsync()
        {
            refusing.IAmAliveTime = DateTime.UtcNow;
            await table.UpdateIAmAliveAsync(refusing);
            if ((await table.ReadAllAsync()).Members.Count > 1)
            {
                watched.Start();
            }

            return watched.Elapsed;
        }

        async Task<SiloStatus> StatusAsync() => (await table.ReadRowAsync(refusing.SiloAddress)).Members.Single().Item1.Status;
    }
}

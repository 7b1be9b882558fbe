using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Lattice.Client;
using Lattice.Cluster.Tests.Membership;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Start, failed start and shutdown of a node's process.</summary>
public sealed class ServerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task It_serves_liveness_readiness_and_metrics_and_stops_on_request()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        using var stop = new CancellationTokenSource();
        var errors = new StringWriter();
        Task<int> running = LatticeServer.RunAsync(settings, errors, stop.Token);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{settings.MetricsAddress}") };

        await Eventually.HoldsAsync(
            () => AskAsync(http, "/health/live"),
            status => status == HttpStatusCode.OK,
            Timeout,
            "the node is alive"
        );
        await Eventually.HoldsAsync(
            () => AskAsync(http, "/health/ready"),
            status => status == HttpStatusCode.OK,
            Timeout,
            "the node is ready"
        );
        string metrics = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Contains("\nlattice_errors_divergences", metrics, StringComparison.Ordinal);
        Assert.Contains("\nprocess_cpu_seconds_total", metrics, StringComparison.Ordinal);
        long asked = Stopwatch.GetTimestamp();
        await stop.CancelAsync();

        Assert.Equal(LatticeServer.Stopped, await running);
        Assert.True(Stopwatch.GetElapsedTime(asked) < TimeSpan.FromSeconds(5));
        Assert.Empty(errors.ToString());
    }

    [Fact]
    [Full(Part.Commands)]
    public async Task A_late_startup_failure_leaves_no_port_open()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);

        await using var failing = new FailingStart();

        // The same happens when the other nodes are unreachable.
        InvalidOperationException failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            InProcessNode.StartAsync(settings, silo => silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(failing))
        );
        Assert.Equal(nameof(FailingStart), failure.Message);

        PortCheck.Run(settings, TextWriter.Null, CancellationToken.None);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
    }

    [Fact]
    public async Task Health_probes_are_answered_when_other_clients_use_up_the_metrics_connections()
    {
        const int MostOfOneAddress = 100;
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1) with
        {
            HealthAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Free()}"),
        };
        using var stop = new CancellationTokenSource();
        Task<int> running = LatticeServer.RunAsync(settings, TextWriter.Null, stop.Token);
        using var health = new HttpClient(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero })
        {
            BaseAddress = new Uri($"http://{settings.HealthAddress}"),
        };
        await Eventually.HoldsAsync(
            () => AskAsync(health, "/health/ready"),
            status => status == HttpStatusCode.OK,
            Timeout,
            "the node is ready"
        );
        int port = HostPort.Parse(settings.MetricsAddress).Port;
        List<TcpClient> idle = [];
        using var metrics = new HttpClient(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero })
        {
            BaseAddress = new Uri($"http://{settings.MetricsAddress}"),
        };

        // Each probe is a connection, too, and may take the last free place, which evicts another idle connection.
        await Eventually.HoldsAsync(
            AskBehindOthersAsync,
            status => status is null,
            Timeout,
            "the port for metrics takes no more connections"
        );
        Assert.Equal(HttpStatusCode.OK, await AskAsync(health, "/health/live"));
        Assert.Equal(HttpStatusCode.NotFound, await AskAsync(health, "/metrics"));

        idle.ForEach(connection => connection.Dispose());
        await stop.CancelAsync();
        Assert.Equal(LatticeServer.Stopped, await running);

        Task<HttpStatusCode?> AskBehindOthersAsync()
        {
            do
            {
                idle.Add(new TcpClient("127.0.0.1", port));
                idle[^1].Client.Send("GET "u8, SocketFlags.None, out SocketError _);
            } while (idle.Count < MostOfOneAddress);

            return AskAsync(metrics, "/health/live");
        }
    }

    [Fact]
    public async Task A_node_stopped_during_startup_leaves_nothing_that_others_wait_for()
    {
        await using var cluster = new InProcessCluster(nodes: 1, InProcessCluster.Sqlite);
        NodeSettings settings = cluster.Settings(1);
        using var stop = new CancellationTokenSource();
        var errors = new StringWriter();
        Task<int> running = LatticeServer.RunAsync(settings, errors, stop.Token);
        await Eventually.HoldsAsync(
            () => Task.FromResult(File.Exists($"{cluster.MembershipFile}.turn")),
            exists => exists,
            Timeout,
            "the node is about to enter the membership table"
        );
        await stop.CancelAsync();

        Assert.Equal(LatticeServer.Stopped, await running.WaitAsync(Timeout));
        Assert.Empty(errors.ToString());
        IMembershipTable table = await MembershipTables.OpenAsync(settings.Membership);
        MembershipTableData left = await table.ReadAllAsync();
        Assert.Equal(SiloStatus.Dead, Assert.Single(left.Members).Item1.Status);
    }

    [Fact]
    public async Task A_client_can_stop_a_node()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        Task<int> running = LatticeServer.RunAsync(cluster.Settings(1), TextWriter.Null, CancellationToken.None);
        await using (LatticeClient client = await ConnectAsync(cluster))
        {
            Assert.True(await client.Administration.StopNodeAsync(1));
        }

        Assert.Equal(LatticeServer.Stopped, await running.WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_node_that_was_declared_dead_recovers_automatically()
    {
        await using var cluster = new InProcessCluster(nodes: 1, InProcessCluster.Sqlite);
        NodeSettings settings = cluster.Settings(1);
        using var stop = new CancellationTokenSource();
        var errors = new StringWriter();
        Task<int> running = LatticeServer.RunAsync(settings, errors, stop.Token);
        await using LatticeClient client = await ConnectAsync(cluster);
        await client.PutAsync("key", "value");

        IMembershipTable table = await MembershipTables.OpenAsync(settings.Membership);
        MembershipEntry taken = Assert.Single((await table.ReadAllAsync()).Members).Item1;
        taken.Status = SiloStatus.Dead;
        Assert.True(await table.UpdateAsync(taken));

        await Eventually.HoldsAsync(
            async () => running.IsCompleted || (await table.ReadAllAsync()).Members.Any(m => m.Item1.Status == SiloStatus.Active),
            holds => holds,
            Timeout,
            "the node is in the table again"
        );
        Assert.Equal("value", (await client.GetAsync("key"))!.Text);
        await stop.CancelAsync();
        Assert.Equal(LatticeServer.Stopped, await running);
        Assert.Empty(errors.ToString());
    }

    [Fact]
    public async Task A_port_in_use_is_reported_and_nothing_is_changed()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        using var other = new TcpListener(IPAddress.Loopback, HostPort.Parse(settings.Self.Gateway).Port);
        other.Start();

        string error = await RefusedAsync(settings);

        Assert.Contains($"cannot listen on {settings.Self.Gateway} (cluster.peers.gateway", error, StringComparison.Ordinal);
        Assert.Contains(PortCheck.ListCommand, error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(settings.Storage.DataDirectory));
        Assert.False(File.Exists(cluster.MembershipFile));
    }

    [Fact]
    public async Task An_address_of_another_host_is_reported()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        string address = string.Create(CultureInfo.InvariantCulture, $"192.0.2.7:{Ports.Free()}");

        string error = await RefusedAsync(
            settings with
            {
                Cluster = settings.Cluster with { Peers = [settings.Self with { Address = address }] },
                Security = settings.Security with { AllowsInsecure = true },
            }
        );

        Assert.Contains($"cannot listen on {address} (cluster.peers.address", error, StringComparison.Ordinal);
        Assert.Contains("Check that it is an address of this host", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_membership_database_that_is_unreachable_is_reported()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        var unreachable = new MembershipSettings(
            MembershipProvider.PostgreSql,
            string.Create(CultureInfo.InvariantCulture, $"Host=127.0.0.1;Port={Ports.Free()};Database=x;Username=x;Timeout=2")
        );

        string error = await RefusedAsync(cluster.Settings(1) with { Membership = unreachable });

        Assert.Contains("The membership database (PostgreSQL database) cannot be used", error, StringComparison.Ordinal);
        Assert.Contains("Check [membership] connection", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_directory_in_use_is_reported()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        NodeSettings settings = cluster.Settings(1);
        var elsewhere = new PeerSettings(1, Address(), Address());

        string error = await RefusedAsync(settings with { Cluster = settings.Cluster with { Peers = [elsewhere] } });

        Assert.Contains($"The data directory {settings.Storage.DataDirectory} is in use by process", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_in_place_of_the_data_directory_is_reported()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        Directory.CreateDirectory(Path.GetDirectoryName(settings.Storage.DataDirectory)!);
        await File.WriteAllTextAsync(settings.Storage.DataDirectory, "");

        string error = await RefusedAsync(settings);

        Assert.Contains("Node 1 could not use its files: ", error, StringComparison.Ordinal);
        Assert.Contains(
            $"Check that the volume with {settings.Storage.DataDirectory} and the membership database works",
            error,
            StringComparison.Ordinal
        );
    }

    // Windows does not let the test delete open files.
    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public async Task An_error_while_saving_the_state_at_shutdown_is_reported()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        var errors = new StringWriter();
        IHostApplicationLifetime? lifetime = null;
        Task<int> running = LatticeServer.RunAsync(
            settings,
            errors,
            app => lifetime = app.ServiceProvider.GetRequiredService<IHostApplicationLifetime>(),
            new NoDeadlines(),
            CancellationToken.None
        );

        // Clients are served a little earlier. Their request to stop would then abort the start, instead of beginning a shutdown.
        await Eventually.HoldsAsync(
            () => lifetime is { ApplicationStarted.IsCancellationRequested: true },
            Timeout,
            "the node has started"
        );
        await using (LatticeClient client = await ConnectAsync(cluster))
        {
            await client.PutAsync("a", "1");
            Directory.Delete(Path.Combine(settings.Storage.DataDirectory, "state"), recursive: true);
            Assert.True(await client.Administration.StopNodeAsync(1));
        }

        int exitCode = await running.WaitAsync(Timeout);

        Assert.Equal(LatticeServer.Failed, exitCode);
        Assert.StartsWith("lattice: The node did not stop gracefully. ", errors.ToString(), StringComparison.Ordinal);
    }

    private static string Address() => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Free()}");

    private static Task<LatticeClient> ConnectAsync(InProcessCluster cluster) => cluster.ConnectAsync();

    /// <summary>Returns the error, a single paragraph, with which the node refuses to start.</summary>
    private static async Task<string> RefusedAsync(NodeSettings settings)
    {
        var errors = new StringWriter();
        Assert.Equal(LatticeServer.CannotStart, await LatticeServer.RunAsync(settings, errors, CancellationToken.None).WaitAsync(Timeout));
        return Assert.Single(errors.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    private static async Task<HttpStatusCode?> AskAsync(HttpClient http, string path)
    {
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(path, UriKind.Relative));
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private sealed class FailingStart : ILifecycleParticipant<ISiloLifecycle>, IAsyncDisposable
    {
        private ISiloLifecycleSubject _lifecycle = null!;

        public void Participate(ISiloLifecycle observer)
        {
            _lifecycle = (ISiloLifecycleSubject)observer;
            observer.Subscribe(nameof(FailingStart), ServiceLifecycleStage.ValidateInitialConnectivity, static _ =>
                throw new InvalidOperationException(nameof(FailingStart))
            );
        }

        // Orleans does not stop a silo whose start failed. Its grain directory would keep a core busy until the tests end.
        public async ValueTask DisposeAsync() => await _lifecycle.OnStop(new CancellationToken(canceled: true));
    }

    /// <summary>On a busy machine, a stop would otherwise be abandoned before it saves the state.</summary>
    private sealed class NoDeadlines : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, global::System.Threading.Timeout.InfiniteTimeSpan, period);
    }
}

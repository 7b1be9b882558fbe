using System.Globalization;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using App = Lattice.TestApplication.TestApplication;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>An Orleans application with two silos, each a process, that keeps everything in a Lattice cluster.</summary>
internal sealed class ApplicationProcesses : IAsyncDisposable
{
    private const int Silos = 2;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>In its own output folder. The copy beside the tests lacks the libraries that they take from ASP.NET.</summary>
    public static readonly string Present = Path.Combine(
        AppContext.BaseDirectory.Replace("/Lattice.EndToEnd.Tests/", "/Lattice.TestApplication/", StringComparison.Ordinal),
        "Lattice.TestApplication.dll"
    );

    private readonly LatticeClientOptions _lattice;
    private readonly string _program;
    private readonly (int Silo, int Gateway)[] _ports = [.. Enumerable.Range(0, Silos).Select(_ => (Ports.Free(), Ports.Free()))];
    private readonly NodeProcess?[] _running = new NodeProcess?[Silos];
    private readonly List<string> _outputs = [];
    private IHost? _client;

    /// <param name="lattice">Connection of silos and clients to the cluster.</param>
    /// <param name="program">The application as a former release has built it; null: this one.</param>
    public ApplicationProcesses(LatticeClientOptions lattice, string? program = null) =>
        (_lattice, _program) = (lattice, program ?? Present);

    /// <summary>Whether the silos have a local index, and relay the events of their outboxes.</summary>
    public bool IsLocal { get; init; }

    public IClusterClient Client => _client!.Services.GetRequiredService<IClusterClient>();

    public LatticeClient Lattice => _client!.Services.GetRequiredService<LatticeClient>();

    /// <summary>Output of all silos, with that of killed ones.</summary>
    public string Output => string.Join('\n', [.. _outputs, .. _running.Select(silo => silo?.Output)]);

    /// <summary>Starts all silos, and connects a client.</summary>
    public async Task StartAsync()
    {
        for (int silo = 0; silo < Silos; silo++)
        {
            Start(silo);
        }

        await ConnectAsync();
        await WaitForSilosAsync(Silos);
    }

    public void Start(int silo, string? program = null)
    {
        (int port, int gateway) = _ports[silo];
        _running[silo] = NodeProcess.OfProgram(
            "dotnet",
            [
                program ?? _program,
                string.Create(CultureInfo.InvariantCulture, $"--SiloPort={port}"),
                string.Create(CultureInfo.InvariantCulture, $"--GatewayPort={gateway}"),
                $"--Local={IsLocal}",
                "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information",
                $"--Lattice:ClusterName={_lattice.ClusterName}",
                .. _lattice.Gateways.Select(
                    (address, i) => string.Create(CultureInfo.InvariantCulture, $"--Lattice:Gateways:{i}={address}")
                ),
                .. _lattice.Token is { } token ? [$"--Lattice:Token={token}"] : Array.Empty<string>(),
                .. _lattice.Tls is { } tls
                    ?
                    [
                        $"--Lattice:Tls:CertificateFile={tls.CertificateFile}",
                        $"--Lattice:Tls:KeyFile={tls.KeyFile}",
                        $"--Lattice:Tls:AuthorityFile={tls.AuthorityFile}",
                    ]
                    : Array.Empty<string>(),
            ]
        );
    }

    /// <summary>Returns the address of a silo. It changes with each start.</summary>
    public async Task<SiloAddress> AddressOfAsync(int silo) =>
        (await Client.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true)).Keys.Single(address =>
            address.Endpoint.Port == _ports[silo].Silo
        );

    public void Kill(int silo) => End(silo, process => process.Kill());

    /// <summary>Orleans may use its whole timeout of 30 s, if calls are under way.</summary>
    public void Terminate(int silo) => End(silo, process =>
        {
            // A silo is listed as active before its start has ended. A signal would then cancel the start, and stop nothing.
            Eventually.Holds(() => process.Output, text => text.Contains("Application started", StringComparison.Ordinal), Timeout);
            process.RequestShutdown();
            Assert.True(process.WaitForExit(Timeout), process.Output);
        });

    public async Task WaitForSilosAsync(int count)
    {
        IManagementGrain management = Client.GetGrain<IManagementGrain>(0);
        long began = Environment.TickCount64;
        while (true)
        {
            int active = 0;
            try
            {
                active = (await management.GetHosts(onlyActive: true)).Count;
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                // The silo of the management grain may be the one that was killed.
            }

            if (active == count)
            {
                return;
            }

            Assert.True(
                Environment.TickCount64 - began < Timeout.TotalMilliseconds,
                $"{active} instead of {count} silos are active.\n{Output}"
            );
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }
    }

    public ValueTask DisposeAsync() => new(StopAsync());

    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _client, null) is { } client)
        {
            await client.StopAsync();
            await ((IAsyncDisposable)client).DisposeAsync();
        }

        foreach (NodeProcess? silo in _running)
        {
            silo?.Dispose();
        }

        Array.Clear(_running);
    }

    private void End(int silo, Action<NodeProcess> signal)
    {
        NodeProcess ended = _running[silo]!;
        signal(ended);
        _outputs.Add(ended.Output);
        ended.Dispose();
        _running[silo] = null;
    }

    private async Task ConnectAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        builder.Services.AddLatticeClient(options =>
        {
            (options.ClusterName, options.Token, options.Tls) = (_lattice.ClusterName, _lattice.Token, _lattice.Tls);
            foreach (string gateway in _lattice.Gateways)
            {
                options.Gateways.Add(gateway);
            }
        });
        builder.UseOrleansClient(client =>
        {
            client.UseLatticeClustering().AddLatticeStreams(App.Streams).UseTransactions().UseConnectionRetryFilter(RetryAsync);
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (App.Cluster, App.Service));
            client.Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = TimeSpan.FromSeconds(1));

            // Calls to a killed silo end sooner than after 30 seconds.
            client.Configure<ClientMessagingOptions>(o => o.ResponseTimeout = TimeSpan.FromSeconds(5));
        });
        _client = builder.Build();
        await _client.StartAsync();
    }

    /// <summary>Waits for the silos, which start at the same time.</summary>
    private async Task<bool> RetryAsync(Exception exception, CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
        Assert.True(_running.All(silo => silo!.IsRunning), $"A silo has ended.\n{Output}");
        return true;
    }
}

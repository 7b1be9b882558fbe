using System.Data.Common;
using System.Net.Sockets;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Startup;
using Lattice.Embedded.Configuration;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Security;
using Lattice.Node.Admission;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Status;
using Lattice.Silo.Analysis;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Hosting;
using Lattice.Silo.Membership;
using Lattice.Silo.Monitoring;
using Lattice.Silo.Page;
using Lattice.Silo.Security;
using Lattice.Silo.Standby;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Server;

/// <summary>Runs a Lattice node as a process.</summary>
public static class LatticeServer
{
    /// <summary>Exit code after a requested stop.</summary>
    public const int Stopped = ExitCodes.Stopped;

    /// <summary>Exit code if the node could not start.</summary>
    public const int CannotStart = ExitCodes.CannotStart;

    /// <summary>Exit code after a fatal failure: a failed disk, a violated invariant or a damaged file.</summary>
    public const int Failed = ExitCodes.Failed;

    /// <summary>
    /// Exit code after a state divergence. An operator must clear it before the next start (systemd:
    /// <c>RestartPreventExitStatus</c>).
    /// </summary>
    public const int Diverged = ExitCodes.UnusableData;

    /// <summary>
    /// Exit code if the node's data is damaged or has an unsupported version. As after <see cref="Diverged"/>, a restart does not
    /// help.
    /// </summary>
    public const int UnusableData = Diverged;

    // The process exits within five seconds of SIGTERM, even if a peer does not answer or a disk hangs. ShutdownTimeout limits
    // the graceful stop. After another ShutdownGrace, the process exits without waiting for the rest.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(3.5);
    private static readonly TimeSpan ShutdownGrace = TimeSpan.FromSeconds(1);

    // The previous instance must stop before the node restarts within the process. The overload that got it declared dead may
    // still last.
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(60);

    // A start takes about a second.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Runs the node until SIGTERM, SIGINT, a stop request from another node, or a failure.</summary>
    /// <remarks>The node serves <c>/metrics</c> for Prometheus.</remarks>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="errors">Receives the reason if the node cannot start.</param>
    /// <param name="cancellation">Requests a graceful stop.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(NodeSettings settings, TextWriter errors, CancellationToken cancellation)
    {
        using var metrics = MetricsEndpoint.Of(settings);
        return await RunAsync(settings, errors, metrics.Map, TimeProvider.System, cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs the node. <paramref name="deadlines"/> measures the time after which a stop is abandoned.</summary>
    internal static async Task<int> RunAsync(
        NodeSettings settings,
        TextWriter errors,
        Action<IEndpointRouteBuilder> mapMetrics,
        TimeProvider deadlines,
        CancellationToken cancellation
    )
    {
        using var watchdog = new SystemdWatchdog(new SystemdNotifier(), TimeProvider.System);
        var process = new NodeProcess(
            watchdog,
            new SiloRestartPolicy(TimeProvider.System),
            new HaltedNodeAnalysis(settings, errors),
            mapMetrics,
            deadlines
        );
        int exitCode = await RunOnceAsync(settings, process, errors, cancellation).ConfigureAwait(false);
        while (process.Restarts.ShouldRestartAfter(exitCode))
        {
            if (process.Restarts.Pause > TimeSpan.Zero)
            {
                errors.WriteLine($"lattice: Node {settings.Node} restarts in {process.Restarts.Pause.TotalSeconds:0} s.");
                await Task.Delay(process.Restarts.Pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (cancellation.IsCancellationRequested)
            {
                return Stopped;
            }

            exitCode = await RunOnceAsync(settings, process, errors, cancellation).ConfigureAwait(false);
        }

        return exitCode;
    }

    private static async Task<int> RunOnceAsync(
        NodeSettings settings,
        NodeProcess process,
        TextWriter errors,
        CancellationToken cancellation
    )
    {
        try
        {
            if (Exposure.FindRefusal(settings) is { } refusal)
            {
                throw new NodeStartException($"{refusal} Its configuration is {settings.File}. Nothing was changed.");
            }

            PortCheck.Run(settings, errors, cancellation);
            WebApplication app = await PrepareAsync(settings, process, cancellation).ConfigureAwait(false);
            int exitCode = await RunAsync(settings, app, process, errors, cancellation).ConfigureAwait(false);
            if (exitCode == Diverged)
            {
                await process.Analysis.AddAsync(cancellation).ConfigureAwait(false);
                await TellRemedyAsync(settings, errors).ConfigureAwait(false);
            }

            return exitCode;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return Stopped;
        }
        catch (UnclearedDivergenceException e)
        {
            if (e.IsNew)
            {
                await process.Analysis.AddAsync(cancellation).ConfigureAwait(false);
            }

            if (e.RebuildsLater)
            {
                process.Restarts.RetryRebuild();
            }

            errors.WriteLine($"lattice: ERROR: {AccessMessages.Elsewhere(e.Message)}");
            return Diverged;
        }
        catch (Exception e) when (NodeFailure.Explain(settings, e) is { } reason)
        {
            errors.WriteLine($"lattice: ERROR: {AccessMessages.Elsewhere(reason)}");
            return NodeFailure.IsDataFailure(e) ? UnusableData : CannotStart;
        }
    }

    /// <summary>Ends the log of a diverged node with the message that its next start would give.</summary>
    private static async Task TellRemedyAsync(NodeSettings settings, TextWriter errors)
    {
        var disk = new PhysicalDisk();
        if (new DivergenceMark(settings, disk).IsUncleared)
        {
            string remedy = new RecoverySteps(settings, disk, TimeProvider.System).DescribeStop();
            await errors.WriteLineAsync($"lattice: ERROR: {remedy}").ConfigureAwait(false);
        }
    }

    private static async Task<int> RunAsync(
        NodeSettings settings,
        WebApplication app,
        NodeProcess process,
        TextWriter errors,
        CancellationToken cancellation
    )
    {
        IHostApplicationLifetime lifetime = app.Services.GetRequiredService<IHostApplicationLifetime>();
        FatalReason fatal = app.Services.GetRequiredService<FatalReason>();
        Task finished = RunToEndAsync(settings, app, lifetime, cancellation);
        Task overdue = WaitForShutdownDeadlineAsync(lifetime, process, cancellation);
        if (await Task.WhenAny(finished, overdue).ConfigureAwait(false) == overdue)
        {
            // The process exits as in a crash. Every component recovers from that at the next start.
            process.Restarts.GiveUp();
            app.Logger.LogWarning(
                "The node did not stop within {Seconds:0.#} s, so the process exits now. The node recovers at the next start",
                (ShutdownTimeout + ShutdownGrace).TotalSeconds
            );
        }
        else
        {
            try
            {
                await finished.ConfigureAwait(false);
            }
            catch (Exception e) when (lifetime.ApplicationStarted.IsCancellationRequested && NodeFailure.Explain(settings, e) is { } reason)
            {
                errors.WriteLine(
                    $"lattice: The node did not stop gracefully. {AccessMessages.Elsewhere(reason)} Correct the cause, "
                        + "then start the node again. All acknowledged writes are in its log."
                );
                fatal.TrySet(e);
                process.Restarts.GiveUp();
            }
        }

        if (fatal.Reason is (NodeStartException or AbandonedHistoryException) and var cannotRun && !process.Restarts.IsPlanned)
        {
            // The log has it too, but before the errors of an interrupted start.
            errors.WriteLine($"lattice: ERROR: {cannotRun.Message}");
        }

        return fatal.ExitCode;
    }

    private static async Task RunToEndAsync(
        NodeSettings settings,
        WebApplication app,
        IHostApplicationLifetime lifetime,
        CancellationToken cancellation
    )
    {
        await using (app.ConfigureAwait(false))
        {
            if (await StartAsync(settings, app, lifetime, cancellation).ConfigureAwait(false))
            {
                await app.WaitForShutdownAsync(cancellation).ConfigureAwait(false);
                if (app.Services.GetRequiredService<FatalReason>().ExitCode == Stopped)
                {
                    app.Logger.LogInformation("Node {Node} has stopped gracefully", settings.Node);
                }
            }
        }
    }

    /// <summary>
    /// Starts the host. After a stop request, the start continues for up to <see cref="StartTimeout"/>: only an active silo can
    /// stop gracefully, and the other silos would wait for one whose start was aborted.
    /// </summary>
    /// <returns>True if the host runs; false if a stop was requested.</returns>
    private static async Task<bool> StartAsync(
        NodeSettings settings,
        WebApplication app,
        IHostApplicationLifetime lifetime,
        CancellationToken cancellation
    )
    {
        using var breakOff = new CancellationTokenSource();
        using CancellationTokenRegistration asked = cancellation.Register(() => breakOff.CancelAfter(StartTimeout));
        try
        {
            await app.StartAsync(breakOff.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception e)
        {
            bool unwanted = breakOff.IsCancellationRequested || lifetime.ApplicationStopping.IsCancellationRequested;
            await StopStartedServicesAsync(app).ConfigureAwait(false);
            if (unwanted)
            {
                return false;
            }

            if (e is OrleansException or DbException or SocketException or TimeoutException)
            {
                throw new NodeStartException(
                    $"Node {settings.Node} could not join the cluster '{settings.Cluster.Name}': {e.Message} Check that this "
                        + "host can reach the other nodes ('lattice status' lists them) and the membership database, then "
                        + "start the node again. Its data is intact.",
                    e
                );
            }

            throw;
        }
    }

    private static async Task StopStartedServicesAsync(WebApplication app)
    {
        try
        {
            using var deadline = new CancellationTokenSource(ShutdownTimeout);
            await app.StopAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Orleans throws when it stops a silo that is not active; the replicas have stopped. The caller reports why the start
            // failed.
            app.Logger.LogDebug(e, "Some services did not stop gracefully after the failed start");
        }
    }

    private static async Task WaitForShutdownDeadlineAsync(
        IHostApplicationLifetime lifetime,
        NodeProcess process,
        CancellationToken cancellation
    )
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration asked = cancellation.Register(() => stopping.TrySetResult());
        using CancellationTokenRegistration begun = lifetime.ApplicationStopping.Register(() => stopping.TrySetResult());
        await stopping.Task.ConfigureAwait(false);
        if (process.Restarts.IsPlanned)
        {
            await Task.Delay(RestartTimeout, process.Deadlines, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await Task.Delay(ShutdownTimeout + ShutdownGrace, process.Deadlines, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>
    /// Opens the node's data and prepares the membership database in parallel. Both are slow because their code runs for the
    /// first time, and the cluster may lack a majority until this node is up.
    /// </summary>
    private static async Task<WebApplication> PrepareAsync(NodeSettings settings, NodeProcess process, CancellationToken cancellation)
    {
        // A standby needs the database only after its promotion.
        var database = new Lazy<Task>(() =>
            Task.Run(() => MembershipDatabase.PrepareAsync(settings, cancellation), CancellationToken.None)
        );
        Task begun = settings.Standby.IsOn ? Task.CompletedTask : database.Value;
        WebApplication app;
        try
        {
            app = await BuildAsync(settings, process, cancellation).ConfigureAwait(false);
        }
        catch
        {
            await begun.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        try
        {
            await database.Value.ConfigureAwait(false);
            return app;
        }
        catch
        {
            await app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static async Task<WebApplication> BuildAsync(NodeSettings settings, NodeProcess process, CancellationToken cancellation)
    {
        WebApplicationBuilder builder = NodeBuilder.Create(settings);
        builder.Services.AddSingleton<ISystemdNotifier, SystemdNotifier>();
        builder.Services.AddSingleton<IHostLifetime, NodeLifetime>();
        builder.Services.AddSingleton(process.Watchdog);
        builder.Services.AddSingleton(process.Restarts).AddSingleton<IRestartPolicy>(process.Restarts);
        builder.Services.AddSingleton<IRebuildParticipant>(process.Analysis);
        builder.Services.AddSingleton<IStandbyEquipment>(node => new StandbyEquipment(node, process.MapMetrics, cancellation));
        OperatorPage.AddTo(builder.Services);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = ShutdownTimeout);
        builder.Host.UseOrleans(silo =>
        {
            silo.Services.AddSingleton(ClientMessageLimit.OfServer);
            silo.Services.AddSingleton<IOutgoingGrainCallFilter>(provided =>
                ActivatorUtilities.CreateInstance<FarewellCallFilter>(provided, cancellation)
            );
            silo.AddPreparedLattice(settings, new HostingFeatures(), pageAddress: HttpEndpoint.AddressForOthers(settings));
            OrleansDashboard.AddTo(silo, settings);
            if (NodeTelemetry.IsOn(builder, settings))
            {
                silo.AddActivityPropagation();
            }
        });
        WebApplication app = NodeBuilder.Build(builder);
        LogStart(app.Logger, settings, app.Services.GetRequiredService<NodeInfo>().Version);
        try
        {
            SecurityWiring.Check(app.Services);
            app.Services.GetRequiredService<StartReporter>().Stop = cancellation;

            // Opened before any port, so that errors in the data are reported first. A node of a standby follows meanwhile.
            await app.Services.GetRequiredService<NodeOpening>().OpenAsync().ConfigureAwait(false);
            SecurityWiring.CheckAgainstCluster(app.Services);
            HealthListener.Restrict(app);
            HttpGuard.Use(app, settings, app.Services.GetService<ITokenAuthorizer>());
            HealthListener.Map(app, app.Services.GetRequiredService<Readiness>());
            process.MapMetrics(app);
            OperatorPage.Map(app, settings);
            OrleansDashboard.Map(app, settings);
            return app;
        }
        catch
        {
            await app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Logs the first line: version, configuration and addresses.</summary>
    private static void LogStart(ILogger logger, NodeSettings settings, string version) =>
        logger.LogInformation(
            "Lattice {Version} starts as node {Node} of cluster '{Cluster}': configuration {File}, data {Data}, "
                + "address {Address}, gateway {Gateway}, metrics {Metrics}",
            version,
            settings.Node,
            settings.Cluster.Name,
            settings.File,
            settings.Storage.DataDirectory,
            settings.Self.Address,
            settings.Self.Gateway,
            settings.MetricsAddress
        );

    /// <summary>State that survives a restart of the node within its process.</summary>
    private sealed record NodeProcess(
        SystemdWatchdog Watchdog,
        SiloRestartPolicy Restarts,
        HaltedNodeAnalysis Analysis,
        Action<IEndpointRouteBuilder> MapMetrics,
        TimeProvider Deadlines
    );
}

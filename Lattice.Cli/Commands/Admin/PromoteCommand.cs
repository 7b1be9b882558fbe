using System.CommandLine;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Cli.Archives;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Status;
using Lattice.Grains;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;
using Lattice.Silo.Status;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin promote</c>: lets a standby take the place of its primary.</summary>
internal static class PromoteCommand
{
    private const double DefaultPatience = 15;

    private static readonly TimeSpan LongestElection = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    public static Command Create(Shell shell)
    {
        Option<ulong?> at = ArchiveArguments.Time("--at", "Promote this moment, which a standby with a delay has not passed yet");
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask before writes may be lost" };
        Option<double> timeout = CommonOptions.Timeout(DefaultPatience);
        timeout.Description =
            "Time to wait for the primary's confirmation, or for a lost source: seconds, or a number with a unit (30s, 2m)";
        Option<string?> config = CommonOptions.Config("Configuration file of a node of the standby");
        var command = new Command("promote", "Lets a standby take the place of its primary. Loses nothing if the primary still runs.")
        {
            at,
            yes,
            timeout,
            config,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                NodeSettings settings = LoadStandby(shell, location, parsed.GetValue(config));
                var options = new PromotionOptions(
                    settings.Standby.Source,
                    settings.Archive.Target,
                    parsed.GetValue(at),
                    TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                    Shell.Operator
                );
                TimelineHeader seal = await PromoteAsync(
                    shell,
                    settings,
                    new Site(shell, location, parsed.GetValue(yes)),
                    options,
                    cancellation
                );
                shell.Out.WriteLine(Describe(seal, options));
                return await AwaitLeadersAsync(shell, location, cancellation);
            }
        );
        return command;
    }

    private static NodeSettings LoadStandby(Shell shell, ClusterLocation location, string? config)
    {
        (string file, LatticePaths paths) = ClusterLocator.Of(shell).FindFile(config);
        return SettingsFile.Load(file, node: null, paths).Settings is { Standby.IsOn: true } settings && location.Source == file
            ? settings
            : throw new CommandFailedException(
                ExitCodes.Usage,
                $"Nothing was promoted. The command needs the configuration of a standby's node, with [standby] source and all its peers, "
                    + $"and has found {location.Source}. Give one with --config, and no --endpoints."
            );
    }

    private static async Task<TimelineHeader> PromoteAsync(
        Shell shell,
        NodeSettings settings,
        Site site,
        PromotionOptions options,
        CancellationToken cancellation
    )
    {
        IArchiveTarget? source = null;
        try
        {
            using IArchiveTarget? own = TryOpen(shell, options.Target);
            var promoter = new Promoter(OpenSource, site, options, TimeProvider.System, Random.Shared)
            {
                OwnArchive = own is null ? null : new OwnArchive(RootOf(own, settings.Archive.KeyFile), TimeProvider.System),
                HasTokens = settings.Security.TokensFile.Length > 0,
            };
            TimelineHeader seal = await promoter.RunAsync(cancellation);
            if (promoter.WasPromoted)
            {
                shell.Out.WriteLine($"This site is the primary already, since its promotion at {Moment.Text(seal.BeganMs)}:");
            }

            return seal;
        }
        catch (PromotionException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, e.Message, e);
        }
        catch (IOException e)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"{options.Source} cannot be used: {e.Message} Correct that, and repeat the command. It continues where it has stopped.",
                e
            );
        }
        finally
        {
            source?.Dispose();
        }

        ArchiveRoot OpenSource() => RootOf(source ??= CommandTarget.Open(shell, options.Source), settings.Standby.KeyFile);
    }

    private static ArchiveRoot RootOf(IArchiveTarget target, string keyFile)
    {
        var keys = ArchiveKeys.Load(keyFile);
        return new ArchiveRoot(new ObjectStore(target, TimeProvider.System, CancellationToken.None), () => keys);
    }

    private static IArchiveTarget? TryOpen(Shell shell, string target)
    {
        try
        {
            return target.Length == 0 ? null : CommandTarget.Open(shell, target);
        }
        catch (IOException e)
        {
            shell.Error.WriteLine($"lattice: The [archive] target of this site cannot be used: {e.Message}");
            return null;
        }
    }

    private static string Describe(TimelineHeader seal, PromotionOptions options)
    {
        Promotion promotion = seal.Promotion!;
        string outcome =
            promotion.IsRenewed ? "Promoted."
            : promotion.IsComplete ? "Promoted. The primary had stopped, and nothing is lost."
            : $"Promoted, with every write that the primary has acknowledged until {Moment.Text(promotion.UntilMs)}.\n"
                + $"The former primary stops for good when it reaches {options.Source}. Unless it has confirmed its stop, it cannot "
                + "know until then, and may go on serving its clients. 'lattice admin export-abandoned N' there prints the records that "
                + "only it has.";
        string archive =
            promotion.Target.Length == 0
                ? "The new cluster has no archive, and so no standby. Set [archive] target on its nodes."
                : $"Check that 'lattice status' soon says 'Archive: restorable until'. "
                    + $"The way back needs the new archive, {promotion.Target}.";
        return $"{outcome}\n{archive}";
    }

    private static async Task<int> AwaitLeadersAsync(Shell shell, ClusterLocation location, CancellationToken cancellation)
    {
        for (long began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < LongestElection; )
        {
            if (
                (await StatusQuery.AskAsync(location, LongestElection, cancellation)).Health
                is ClusterHealth.Healthy
                    or ClusterHealth.Degraded
            )
            {
                shell.Out.WriteLine("The cluster serves reads and writes.");
                return ExitCodes.Success;
            }

            await Task.Delay(PollInterval, cancellation);
        }

        throw new CommandFailedException(ExitCodes.Unavailable, "The new cluster does not serve all its groups yet. See 'lattice status'.");
    }

    private sealed class Site(Shell shell, ClusterLocation location, bool isAgreed) : IPromotionSite
    {
        public Task<SiteAnswer[]> AskNodesAsync(PromotionOrder? order, CancellationToken cancellation) =>
            SiteQuery.AskAsync(location, order, cancellation);

        public void Tell(string progress) => shell.Error.WriteLine(progress);

        // The read of the answer cannot be cancelled, and an interrupted command has to withdraw its request.
        public Task ConfirmAsync(string warning, CancellationToken cancellation) =>
            Task.Run(
                    () => OperationConfirmation.Require(shell, new OperationPlan { Warning = warning, Confirmation = "promote" }, isAgreed),
                    cancellation
                )
                .WaitAsync(cancellation);
    }
}

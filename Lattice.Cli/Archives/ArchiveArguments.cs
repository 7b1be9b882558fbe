using System.CommandLine;
using System.CommandLine.Parsing;
using Lattice.Archive.Targets;
using Lattice.Cli.Cluster;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Archives;

/// <summary>The options of the commands that read an archive.</summary>
internal sealed class ArchiveArguments
{
    public Option<string?> From { get; } =
        new("--from") { Description = "The archive: a bucket or directory. Default: [archive] target", HelpName = "TARGET" };

    public Option<string?> KeyFile { get; } =
        new("--key-file") { Description = "Keys of the archive or backup. Default: [archive] key_file", HelpName = "FILE" };

    public Option<int?> Timeline { get; } = new("--timeline") { Description = "Use only this timeline of the archive", HelpName = "N" };

    public Option<string?> Scratch { get; } =
        new("--scratch") { Description = "Folder for the replay. An interrupted restore continues from there", HelpName = "DIR" };

    public Option<bool> AllowErased { get; } = CommonOptions.AllowErased("Go on although the list of later erasures is not at hand");

    public Option<ulong?> At { get; } = Time("--at", "The moment to restore from the archive, or 'latest'", allowsLatest: true);

    /// <summary>Those for a replay, without the time.</summary>
    public Option[] All => [From, KeyFile, Timeline, Scratch, AllowErased];

    public static Option<ulong?> Time(string name, string meaning, bool allowsLatest = false) =>
        new(name)
        {
            Description = $"{meaning}: 2026-03-01T14:30:00Z. UTC unless it has an offset",
            HelpName = "TIME",
            CustomParser = result => Parse(result, allowsLatest),
        };

    /// <summary>Lets a command take either a backup or a moment of an archive.</summary>
    public void RequireOneSource(Command command, Argument file, bool allowsFromWithFile = false) =>
        command.Validators.Add(result =>
        {
            bool hasFile = result.GetResult(file) is { Tokens.Count: > 0 };
            Option[] ofArchive = allowsFromWithFile ? [Timeline, Scratch, At] : [From, Timeline, Scratch, At];
            if (hasFile ? ofArchive.Any(option => result.GetResult(option) is { Implicit: false }) : result.GetResult(At) is null)
            {
                result.AddError(
                    hasFile
                        ? "Give the backup FILE or the options of an archive, not both."
                        : "Required argument missing: the backup FILE, or --at TIME for the archive."
                );
            }
        });

    /// <summary>Without the settings of a node, looks for a configuration. The default scratch folder is the temporary one.</summary>
    public OpenArchive Open(Shell shell, ParseResult parsed, NodeSettings? settings, string? scratch, CancellationToken cancellation)
    {
        string? given = parsed.GetValue(From);
        ArchiveSettings configured = (settings ?? FindSettings(shell, parsed.GetValue<string?>("--config"), given is null))?.Archive
            ?? ArchiveSettings.Off;
        string address = given is null or "" || TargetAddress.IsBucket(given) ? given ?? configured.Target : Path.GetFullPath(given);
        if (
            (address.Length == 0 ? "the configuration has no [archive] target. Give one with --from." : TargetAddress.MistakeIn(address)) is
            { } mistake
        )
        {
            throw new CommandFailedException(ExitCodes.Usage, $"No archive was read: {mistake}");
        }

        return new OpenArchive(shell, address, parsed.GetValue(KeyFile) ?? configured.KeyFile, cancellation)
        {
            IsConfigured = address.TrimEnd('/') == configured.Target.TrimEnd('/'),
            AllowsErased = parsed.GetValue(AllowErased),
            OnlyTimeline = parsed.GetValue(Timeline),
            ScratchParent = parsed.GetValue(Scratch) ?? scratch ?? Path.GetTempPath(),
            IsResumable = parsed.GetValue(Scratch) is not null,
        };
    }

    /// <summary>
    /// Opens the archive that a site follows while it is a standby; null if there is none. <c>[standby] source</c> counts only if
    /// <paramref name="own"/> is the configured target.
    /// </summary>
    public OpenArchive? OpenStandbySource(Shell shell, ParseResult parsed, OpenArchive own, string? given)
    {
        StandbySettings? configured = own.IsConfigured
            ? FindSettings(shell, parsed.GetValue<string?>("--config"), isRequired: false)?.Standby
            : null;
        if ((given ?? configured?.Source) is not [_, ..] address)
        {
            return null;
        }

        if (TargetAddress.MistakeIn(address) is { } mistake)
        {
            throw new CommandFailedException(ExitCodes.Usage, $"The standby's source is not valid: {mistake}");
        }

        return new OpenArchive(shell, address, parsed.GetValue(KeyFile) ?? configured?.KeyFile ?? "", own.Cancellation);
    }

    /// <summary>Returns <c>[archive] key_file</c>; empty without one, or without a configuration.</summary>
    public static string ConfiguredKeyFile(Shell shell, ParseResult parsed) =>
        FindSettings(shell, parsed.GetValue<string?>("--config"), isRequired: false)?.Archive.KeyFile ?? "";

    /// <summary>Returns <c>[standby]</c> of the configuration that has located a cluster; null without a source.</summary>
    public static StandbySettings? ConfiguredStandby(Shell shell, ParseResult parsed, ClusterLocation location) =>
        FindSettings(shell, parsed.GetValue<string?>("--config"), isRequired: false) is { Standby.IsOn: true } settings
        && settings.File == location.Source
            ? settings.Standby
            : null;

    private static NodeSettings? FindSettings(Shell shell, string? config, bool isRequired)
    {
        try
        {
            (string file, LatticePaths paths) = ClusterLocator.Of(shell).FindFile(config);
            SettingsResult loaded = SettingsFile.Load(file, node: null, paths);
            return loaded.Settings
                ?? throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"The configuration '{file}' has mistakes. Correct them, or give the archive with --from:\n"
                        + string.Join('\n', loaded.Errors)
                );
        }
        catch (CommandFailedException e) when (config is null && (!isRequired || e.ExitCode == ExitCodes.Unavailable))
        {
            return null;
        }
    }

    private static ulong? Parse(ArgumentResult result, bool allowsLatest)
    {
        string text = result.Tokens[0].Value;
        ulong? time = allowsLatest && text == "latest" ? TimeArgument.Latest : TimeArgument.Parse(text);
        if (time is null)
        {
            result.AddError($"'{text}' is no time. Write it as 2026-03-01T14:30:00Z, or as '2026-03-01 15:30:00.250+01:00'.");
        }

        return time;
    }
}

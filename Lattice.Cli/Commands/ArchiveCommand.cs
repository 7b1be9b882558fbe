using System.CommandLine;
using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Cli.Archives;
using Lattice.Cli.Cluster;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice archive</c>: reads the continuous archive. None of its commands needs a cluster.</summary>
internal static class ArchiveCommand
{
    public static Command Create(Shell shell) =>
        new("archive", "Lists, checks and reads the continuous archive. 'lattice restore' restores from it.")
        {
            CreateList(shell),
            CreateVerify(shell),
            ArchiveHistoryCommand.Create(shell),
            CreateExport(shell),
        };

    /// <summary>Adds the common options and the action, which gets the archive and whether to print JSON.</summary>
    public static Command Complete(
        Shell shell,
        Command command,
        ArchiveArguments archive,
        Func<ParseResult, OpenArchive, bool, Task<int>> run,
        bool replays = true
    )
    {
        Option<bool> json = CommonOptions.Json();
        Array.ForEach([.. replays ? archive.All : [archive.From, archive.KeyFile], json, CommonOptions.Config()], command.Add);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using OpenArchive source = archive.Open(shell, parsed, settings: null, scratch: null, cancellation);
                return await run(parsed, source, parsed.GetValue(json));
            }
        );
        return command;
    }

    private static Command CreateList(Shell shell) =>
        Complete(
            shell,
            new Command("list", "Prints the timelines, each with the range of time that it can restore."),
            new ArchiveArguments(),
            async (_, source, json) =>
            {
                List<TimelineReport> timelines = (await source.ListAsync()).ConvertAll(TimelineReport.Of);
                IEnumerable<string> lines = json
                    ? timelines.Select(timeline => JsonSerializer.Serialize(timeline, CliJson.Lines.TimelineReport))
                    : timelines.Select(Row).Prepend($"{"Timeline", -10}{"From", -26}{"To", -26}{"Encrypted", -11}Cause");
                await shell.Out.WriteLineAsync(string.Join(shell.Out.NewLine, lines));
                string[] damage = [.. timelines.Select(timeline => timeline.Damage).OfType<string>()];
                Array.ForEach(damage, cause => shell.Error.WriteLine($"lattice: {cause}"));
                return damage.Length == 0 ? ExitCodes.Success : ExitCodes.Negative;
            },
            replays: false
        );

    private static string Row(TimelineReport t) =>
        $"{t.Timeline, -10}{Text(t.From), -26}{(t.Damage is null ? Text(t.To) : "unknown"), -26}"
        + $"{(t.Encrypted ? "yes" : "no"), -11}{t.Cause}";

    private static string Text(DateTimeOffset? time) => time is { } known ? Moment.Text(Moment.Of(known)) : "-";

    private static Command CreateVerify(Shell shell)
    {
        var archive = new ArchiveArguments();
        return Complete(
            shell,
            new Command("verify", "Restores the newest moment in a scratch folder, and compares it with the cluster's digests.")
            {
                archive.At,
            },
            archive,
            async (parsed, source, json) =>
            {
                ulong? atMs = parsed.GetValue(archive.At);
                using RestoredState state = await (atMs is { } chosen ? source.RestoreAsync(chosen) : source.RestoreNewestAsync());
                state.CheckRecords();
                await PrintAsync(shell, ReplayReport.Of(state), json);
                if (source.HasWarned)
                {
                    return ExitCodes.Negative;
                }

                // An earlier moment says nothing about the objects after it.
                if (atMs is null)
                {
                    await RecordVerificationAsync(shell, source);
                }

                return ExitCodes.Success;
            }
        );
    }

    private static async Task RecordVerificationAsync(Shell shell, OpenArchive source)
    {
        try
        {
            await source.Root.RecordVerificationAsync(Moment.Of(TimeProvider.System.GetUtcNow()));
        }
        catch (IOException e)
        {
            await shell.Error.WriteLineAsync($"lattice: The nodes' metric will not show this verification: {e.Message}");
        }
    }

    private static Command CreateExport(Shell shell)
    {
        var file = new Argument<string>("FILE") { Description = "Backup to write (.tar.gz). It is not encrypted" };
        var archive = new ArchiveArguments { At = { Required = true } };
        return Complete(
            shell,
            new Command("export", "Writes a moment of the archive as a backup of the cluster.") { file, archive.At },
            archive,
            async (parsed, source, json) =>
            {
                string path = Path.GetFullPath(parsed.GetRequiredValue(file));
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                await PrintAsync(shell, await source.ExportAsync(parsed.GetValue(archive.At)!.Value, path), json);
                return ExitCodes.Success;
            }
        );
    }

    private static Task PrintAsync(Shell shell, ReplayReport report, bool json) =>
        shell.Out.WriteLineAsync(json ? JsonSerializer.Serialize(report, CliJson.Lines.ReplayReport) : report.Describe());
}

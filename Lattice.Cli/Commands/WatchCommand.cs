using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice watch [PREFIX]</c>: prints changes as they happen.</summary>
internal static class WatchCommand
{
    public static Command Create(Shell shell)
    {
        var prefix = new Argument<string?>("PREFIX")
        {
            Description = "Prefix of the keys; without it all keys",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var after = new Option<string?>("--after")
        {
            Description = "Resumes after a position that a watch has printed",
            HelpName = "POSITION",
        };
        var snapshot = new Option<bool>("--snapshot") { Description = "Prints the present records first" };
        var previous = new Option<bool>("--previous") { Description = "Also prints the value before each change" };
        var progress = new Option<bool>("--progress") { Description = "Also prints the position at the start, and every two seconds" };
        var limit = new Option<uint?>("--limit") { Description = "Ends after this many lines", HelpName = "N" };
        return DataCommand.Create(
            shell,
            "watch",
            "Prints changes until Ctrl-C, one per line: put, delete or expired, tab, key, tab, value.",
            [prefix, after, snapshot, previous, progress, limit],
            async (call, cancellation) =>
            {
                var range = Client.KeyRange.Prefix(call.Key(call.Parsed.GetValue(prefix) ?? ""));
                bool isInSnapshot = call.Parsed.GetValue(snapshot);
                WatchToken? token = TokenOf(call.Parsed.GetValue(after), range, isInSnapshot);
                WatchOptions options =
                    WatchOptions.ReportProgress | (call.Parsed.GetValue(previous) ? WatchOptions.IncludePrevious : WatchOptions.None);
                IAsyncEnumerable<Change> changes = isInSnapshot
                    ? call.Client.SnapshotAndWatchAsync(range, options, cancellation)
                    : call.Client.WatchAsync(range, token, options, cancellation);
                long left = call.Parsed.GetValue(limit) ?? long.MaxValue;
                await foreach (Change change in changes)
                {
                    bool isProgress = change.Kind == ChangeKind.Progress;
                    if ((!isProgress || isInSnapshot || call.Parsed.GetValue(progress)) && left-- > 0)
                    {
                        shell.Out.WriteLine(call.Json ? JsonOf(change) : TextOf(change));
                    }

                    isInSnapshot &= !isProgress;
                    if (left <= 0 || (isProgress && OutputPipe.IsClosed()))
                    {
                        break;
                    }
                }

                return ExitCodes.Success;
            }
        );
    }

    private static WatchToken? TokenOf(string? text, Client.KeyRange range, bool hasSnapshot) =>
        text is null ? null
        : hasSnapshot ? throw new CommandFailedException(ExitCodes.Usage, "Use either --after or --snapshot.")
        : WatchToken.TryParse(text, out WatchToken? token) && token.Covers(range) ? token
        : throw new CommandFailedException(ExitCodes.Usage, "--after needs a position that 'lattice watch' printed for the same prefix.");

    private static string JsonOf(Change change) => JsonSerializer.Serialize(ChangeReport.Of(change), CliJson.Lines.ChangeReport);

    private static string TextOf(Change change) =>
        change.Kind == ChangeKind.Progress
            ? $"progress\t{change.Token}"
            : $"{ChangeReport.NameOf(change.Kind)}\t{ByteText.Escape(change.Key.Span)}\t"
                + (change.Record is { } record ? ByteText.Escape(record.Value.Span) : "")
                + (change.Previous is { } previous ? $"\t{ByteText.Escape(previous.Value.Span)}" : "");
}

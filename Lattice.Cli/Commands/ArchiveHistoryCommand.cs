using System.CommandLine;
using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Cli.Archives;
using Lattice.Cli.Cluster;
using Lattice.Core.Storage;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice archive history KEY</c>: replays the archive, and prints when a key changed.</summary>
internal static class ArchiveHistoryCommand
{
    public static Command Create(Shell shell)
    {
        var key = new Argument<string>("KEY") { Description = "The key" };
        var trace = new ArchiveTrace(shell);
        Option<bool> base64 = CommonOptions.KeyBase64();
        var command = new Command(
            "history",
            "Prints each change of a record: time, 'put' or 'delete', value. Exit code 1 if there is none."
        )
        {
            key,
        };
        Array.ForEach([.. trace.Options, base64], command.Add);
        return ArchiveCommand.Complete(shell, command, new ArchiveArguments(), (parsed, source, json) =>
        {
            byte[] wanted = DataInvocation.Key(parsed.GetRequiredValue(key), parsed.GetValue(base64));
            string unchanged =
                $"The archive has no change of the record '{ByteText.Escape(wanted)}' in that time. Keys of "
                + "the etcd endpoint are no records, and are not shown: 'etcdctl watch --rev' has their changes.";
            return trace.RunAsync(parsed, source, PrintIfWanted, unchanged);

            bool PrintIfWanted(Timeline timeline, ulong timeMs, Effect effect)
            {
                bool isWanted = effect.Key.Span.SequenceEqual(wanted);
                if (isWanted)
                {
                    shell.Out.WriteLine(json ? Json(timeline, timeMs, effect) : Line(timeMs, effect));
                }

                return isWanted;
            }
        });
    }

    private static string Line(ulong timeMs, Effect effect) =>
        $"{Moment.Text(timeMs)}\t{(effect.After.Exists ? $"put\t{ByteText.Escape(effect.After.Value.Span)}" : "delete")}";

    private static string Json(Timeline timeline, ulong timeMs, Effect effect)
    {
        RecordReport record = RecordReport.Of(effect.Key.Span);
        record = effect.After is { Exists: true } after
            ? record.WithValue(after.Value.Span) with
            {
                Revision = after.Revision,
                Expires = after.ExpiryMs == 0 ? null : Moment.ToTime(after.ExpiryMs),
            }
            : record with
            {
                Deleted = true,
            };
        return JsonSerializer.Serialize(new HistoryReport(Moment.ToTime(timeMs), timeline.Number, record), CliJson.Lines.HistoryReport);
    }
}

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
        Option<ulong?> since = ArchiveArguments.Time("--since", "Begin here, which saves the replay of older days");
        Option<ulong?> until = ArchiveArguments.Time("--until", "End here");
        Option<bool> base64 = CommonOptions.KeyBase64();
        return ArchiveCommand.Complete(
            shell,
            new Command("history", "Prints each change of a record: time, 'put' or 'delete', value. Exit code 1 if there is none.")
            {
                key,
                since,
                until,
                base64,
            },
            new ArchiveArguments(),
            async (parsed, source, json) =>
            {
                byte[] wanted = DataInvocation.Key(parsed.GetRequiredValue(key), parsed.GetValue(base64));
                (ulong sinceMs, ulong untilMs) = (parsed.GetValue(since) ?? 0, parsed.GetValue(until) ?? ulong.MaxValue);
                long changes = 0;
                ulong? tracedMs = null;
                foreach (TimelineRange range in await source.ListAsync())
                {
                    ulong fromMs = Math.Max(sinceMs, range.FromMs ?? ulong.MaxValue);
                    ulong toMs = Math.Min(untilMs, range.ToMs ?? (range.Damage is null ? 0 : ulong.MaxValue));
                    if (range.FromMs is not null && fromMs <= toMs)
                    {
                        if (tracedMs is { } endMs)
                        {
                            await shell.Error.WriteLineAsync(
                                $"lattice: After {Moment.Text(endMs)}, timeline {range.Timeline.Number} follows from "
                                    + $"{Moment.Text(fromMs)} on. Changes between them are not shown, such as those of a restore."
                            );
                        }

                        await source.Replay(range.Timeline, showsProgress: !shell.IsTerminal).TraceAsync(fromMs, toMs, Print);
                        tracedMs = toMs;
                    }

                    void Print(ulong timeMs, Effect effect)
                    {
                        if (timeMs >= sinceMs && effect.Key.Span.SequenceEqual(wanted))
                        {
                            changes++;
                            shell.Out.WriteLine(json ? Json(range.Timeline, timeMs, effect) : Line(timeMs, effect));
                        }
                    }
                }

                if (tracedMs is { } lastMs && lastMs < untilMs)
                {
                    await shell.Error.WriteLineAsync($"lattice: The archive ends at {Moment.Text(lastMs)}. Later changes are not shown.");
                }

                if (changes == 0)
                {
                    await shell.Error.WriteLineAsync(
                        tracedMs is null
                            ? "lattice: The archive does not have that time. 'lattice archive list' shows what it has."
                            : $"lattice: The archive has no change of the record '{ByteText.Escape(wanted)}' in that time. Keys of "
                                + "the etcd endpoint are no records, and are not shown: 'etcdctl watch --rev' has their changes."
                    );
                }

                return changes > 0 ? ExitCodes.Success : ExitCodes.Negative;
            }
        );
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

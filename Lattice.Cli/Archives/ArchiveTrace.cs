using System.CommandLine;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Storage;

namespace Lattice.Cli.Archives;

/// <summary>Replays the timelines of an archive within a time, for the commands that print past changes.</summary>
internal sealed class ArchiveTrace(Shell shell)
{
    private readonly Option<ulong?> _since = ArchiveArguments.Time("--since", "Begin here, which saves the replay of older days");
    private readonly Option<ulong?> _until = ArchiveArguments.Time("--until", "End here");

    public Option[] Options => [_since, _until];

    /// <summary>Passes each change of a record to a function that returns whether it has printed one. Returns the exit code.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="source">The archive.</param>
    /// <param name="print">Gets the timeline and the time of the change.</param>
    /// <param name="unchanged">The message if it has printed none.</param>
    public async Task<int> RunAsync(ParseResult parsed, OpenArchive source, Func<Timeline, ulong, Effect, bool> print, string unchanged)
    {
        (ulong sinceMs, ulong untilMs) = (parsed.GetValue(_since) ?? 0, parsed.GetValue(_until) ?? ulong.MaxValue);
        ArchivedErasures archived = await source.ReadErasuresAsync();
        var erasures = new ErasureFilter(archived.Listed);
        bool hasHidden = false;
        bool hasPrinted = false;
        ulong? tracedMs = null;
        foreach (TimelineRange range in await source.ListAsync())
        {
            ulong fromMs = Math.Max(sinceMs, range.FromMs ?? ulong.MaxValue);
            ulong toMs = Math.Min(untilMs, range.ToMs ?? (range.Damage is null ? 0 : ulong.MaxValue));
            if (range.FromMs is null || fromMs > toMs)
            {
                continue;
            }

            if (tracedMs is { } endMs)
            {
                await shell.Error.WriteLineAsync(
                    $"lattice: After {Moment.Text(endMs)}, timeline {range.Timeline.Number} follows from "
                        + $"{Moment.Text(fromMs)} on. Changes between them are not shown, such as those of a restore."
                );
            }

            await source
                .Replay(range.Timeline, showsProgress: !shell.IsTerminal)
                .TraceAsync(fromMs, toMs, (timeMs, effect) =>
                    hasPrinted |= timeMs >= sinceMs && !IsErased(timeMs, effect) && print(range.Timeline, timeMs, effect)
                );
            tracedMs = toMs;
        }

        if (tracedMs is { } lastMs && lastMs < untilMs)
        {
            await shell.Error.WriteLineAsync($"lattice: The archive ends at {Moment.Text(lastMs)}. Later changes are not shown.");
        }

        if (hasHidden)
        {
            await shell.Error.WriteLineAsync(
                $"lattice: {archived.Gap!.Reason} So changes of grains that may be erased are not shown. --allow-erased shows them."
            );
        }
        else if (!hasPrinted)
        {
            await shell.Error.WriteLineAsync(
                tracedMs is null
                    ? "lattice: The archive does not have that time. 'lattice archive list' shows what it has."
                    : $"lattice: {unchanged}"
            );
        }

        return hasPrinted ? ExitCodes.Success : ExitCodes.Negative;

        bool IsErased(ulong timeMs, Effect effect)
        {
            if (archived.IsUncertain(effect.Key.Span, timeMs))
            {
                hasHidden = true;
                return true;
            }

            // A delete reads only the beginning of a large value.
            StateRecord record = effect.After.Exists ? effect.After : effect.Before;
            ReadOnlyMemory<byte> value = record.IsWhole ? record.Value : default;
            return erasures.After(timeMs).RestOf(effect.Key.Span, value)?.Length != value.Length;
        }
    }
}

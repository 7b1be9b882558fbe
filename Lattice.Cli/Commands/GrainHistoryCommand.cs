using System.CommandLine;
using System.Text;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Cli.Archives;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Commits;
using Lattice.Client.Core.GrainData;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice grains history</c>: replays the archive, and prints the former states of a grain.</summary>
internal sealed class GrainHistoryCommand(Shell shell, (string Service, string Type, string Key, string? Name) grain, bool isJson)
{
    private readonly byte[] _states = RecordKey.Prefix(grain.Service, Folders.States);
    private readonly StateParts _parts = new(RecordKey.Prefix(grain.Service, Folders.StateParts));

    // The records of a large state arrive one by one.
    private readonly Dictionary<ReadOnlyMemory<byte>, LatticeRecord> _unprinted = new(KeyComparer.Instance);

    public static Command Create(Shell shell)
    {
        (var arguments, var trace) = (new GrainArguments(), new ArchiveTrace(shell));
        var command = new Command(
            "history",
            "Prints a grain's states from the archive: time, name, state. Exit code 1 if none has changed."
        );
        Array.ForEach([.. arguments.All.OfType<Argument>()], command.Add);
        Array.ForEach([.. arguments.All.OfType<Option>(), .. trace.Options], command.Add);
        return ArchiveCommand.Complete(shell, command, new ArchiveArguments(), (parsed, source, json) =>
            trace.RunAsync(
                parsed,
                source,
                new GrainHistoryCommand(shell, arguments.Parse(parsed), json).TryPrint,
                "The archive has no change of a state of this grain in that time. Journals and transactional states are not shown."
            )
        );
    }

    private bool TryPrint(Timeline timeline, ulong timeMs, Effect effect)
    {
        byte[]? owner = _parts.FirstKeyOf(effect.Key.Span);
        if (GroupOf(owner ?? effect.Key.Span) is not { } group)
        {
            return false;
        }

        GrainReport report = GrainReport.Of(group, grain.Key) with { Time = Moment.ToTime(timeMs) };
        if (!effect.After.Exists || StateValue.IsCleared(effect.After.Value))
        {
            if (owner is null)
            {
                Print(timeMs, report with { Deleted = true }, "deleted");
            }

            return owner is null;
        }

        byte[] first = owner ?? effect.Key.ToArray();
        _unprinted[effect.Key.ToArray()] = new LatticeRecord(effect.After.Value.ToArray(), effect.After.Revision, ExpiresAt: null);
        if (!_unprinted.TryGetValue(first, out LatticeRecord? record) || TryJoin(first, record) is not { } state)
        {
            return false;
        }

        _unprinted.Remove(first);
        bool isOneLine = System.Text.Unicode.Utf8.IsValid(state.Span) && !state.Span.ContainsAnyInRange((byte)0, (byte)0x1F);
        Print(
            timeMs,
            report.With(record).WithValue(state.Span),
            isOneLine ? Encoding.UTF8.GetString(state.Span) : ByteText.Escape(state.Span)
        );
        return true;
    }

    /// <summary>Returns null if the key is not that of a wanted state.</summary>
    private StateGroup? GroupOf(ReadOnlySpan<byte> key)
    {
        if (!key.StartsWith(_states) || (grain.Name ?? GrainRecord.Of(key)?.Name) is not { } name)
        {
            return null;
        }

        var group = new StateGroup(grain.Service, Folders.States, name, grain.Type);
        return key.SequenceEqual(group.MainKeyOf(grain.Key)) ? group : null;
    }

    private ReadOnlyMemory<byte>? TryJoin(byte[] key, LatticeRecord first)
    {
        try
        {
            return StateParts.TryJoin(first, [.. _parts.FurtherKeysOf(key, first).Select(part => _unprinted.GetValueOrDefault(part))]);
        }
        catch (Exception e) when (StateParts.IsUnreadable(e))
        {
            return first.Value;
        }
    }

    private void Print(ulong timeMs, GrainReport report, string text) =>
        shell.Out.WriteLine(isJson ? report.ToJson() : $"{Moment.Text(timeMs)}\t{GrainArguments.Line(report.State)}\t{text}");
}

using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using static Lattice.Cli.Commands.GrainArguments;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary>JSON output of <c>lattice grains</c>, documented in <c>docs/json-output.md</c>.</summary>
internal sealed record GrainReport(string Service, string State, string Type, string Kind)
{
    public long? Records { get; init; }

    public string? Grain { get; init; }

    public DateTimeOffset? Time { get; init; }

    public ulong? Revision { get; init; }

    public DateTimeOffset? Expires { get; init; }

    public long? Version { get; init; }

    public string? EventType { get; init; }

    public bool? Deleted { get; init; }

    public string? Value { get; init; }

    public string? ValueBase64 { get; init; }

    public static GrainReport Of(StateGroup group, string? key = null) =>
        new(group.Service, group.State, group.Type, group.Kind) { Grain = key is null ? null : $"{group.Type}/{key}" };

    public GrainReport With(LatticeRecord record) => this with { Revision = record.Revision, Expires = record.ExpiresAt };

    public GrainReport WithValue(ReadOnlySpan<byte> value)
    {
        RecordReport text = new RecordReport().WithValue(value);
        return this with { Value = text.Value, ValueBase64 = text.ValueBase64 };
    }

    public string ToJson() => JsonSerializer.Serialize(this, CliJson.Lines.GrainReport);
}

/// <summary><c>lattice grains</c>: reads and corrects the data that Orleans applications have stored.</summary>
internal static class GrainsCommand
{
    public static Command Create(Shell shell) =>
        new("grains", "Lists, shows, corrects and erases the stored data of Orleans grains.")
        {
            List(shell),
            Show(shell),
            GrainHistoryCommand.Create(shell),
            SiloCommands.Edit(shell),
            new EraseCommand(shell).Create(),
            SiloCommands.Find(shell),
            SiloCommands.CheckIndex(shell),
        };

    private static Command List(Shell shell)
    {
        var service = new Argument<string?>("SERVICE") { Description = ServiceHelp, Arity = ArgumentArity.ZeroOrOne };
        var type = new Argument<string?>("TYPE") { Description = "Grain type whose grains are listed", Arity = ArgumentArity.ZeroOrOne };
        return DataCommand.Create(
            shell,
            "list",
            "Prints service, state name, grain type and number of records. With TYPE: each grain and the name of its state.",
            [service, type],
            async (call, cancellation) =>
            {
                string? wanted = call.Parsed.GetValue(type);
                bool isFound = false;
                var lines = new LineBuffer(call.Shell);
                await using (lines)
                {
                    await foreach (StateGroup group in StateGroups.FindAsync(call.Client, call.Parsed.GetValue(service), cancellation))
                    {
                        if (wanted is null || group.Type == wanted)
                        {
                            await (
                                wanted is null ? CountAsync(call, group, lines, cancellation) : ListAsync(call, group, lines, cancellation)
                            );
                            isFound = true;
                        }
                    }
                }

                return isFound ? ExitCodes.Success : throw NotFound("There are no such grain states.");
            },
            DataOptions.Json
        );
    }

    private static async Task CountAsync(DataInvocation call, StateGroup group, LineBuffer lines, CancellationToken cancellation)
    {
        long records = await group.ScanAsync(call.Client, keysOnly: true, cancellation).LongCountAsync(cancellation);
        GrainReport report = GrainReport.Of(group) with { Records = records };
        await lines.WriteLineAsync(call.Json ? report.ToJson() : Line(group.Service, group.State, group.Type, $"{records}"));
    }

    private static async Task ListAsync(DataInvocation call, StateGroup group, LineBuffer lines, CancellationToken cancellation)
    {
        await foreach (ScannedRecord found in group.ScanAsync(call.Client, keysOnly: false, cancellation))
        {
            if (GrainReader.HasData(group, found.Record) && GrainRecord.Of(found.Key.Span) is { } place)
            {
                GrainReport report = GrainReport.Of(group, place.Key).With(found.Record);
                await lines.WriteLineAsync(call.Json ? report.ToJson() : Line(report.Grain!, group.State));
            }
        }
    }

    private static Command Show(Shell shell)
    {
        var arguments = new GrainArguments();
        return DataCommand.Create(
            shell,
            "show",
            "Prints a state as its serializer has written it, or the events of a journal. Exit code 1 if there is none.",
            arguments.All,
            async (call, cancellation) =>
            {
                GrainReader reader = await arguments.FindAsync(call, cancellation);
                var grain = GrainReport.Of(reader.Group, arguments.Parse(call.Parsed).Key);
                try
                {
                    await (
                        reader.Group.Folder == Folders.Journals
                            ? PrintEventsAsync(call, reader, grain)
                            : PrintStateAsync(call, reader, grain, cancellation)
                    );
                    return ExitCodes.Success;
                }
                catch (Exception e) when (StateParts.IsUnreadable(e))
                {
                    throw new CommandFailedException(ExitCodes.Negative, $"The {reader.Group.Kind} cannot be read. {e.Message}", e);
                }
            },
            DataOptions.Json
        );
    }

    private static async Task PrintStateAsync(DataInvocation call, GrainReader reader, GrainReport grain, CancellationToken cancellation)
    {
        (LatticeRecord record, ReadOnlyMemory<byte> state) = await reader.ReadStateAsync() ?? throw NotFound("The state was just cleared.");
        if (call.Json)
        {
            call.Shell.Out.WriteLine(grain.With(record).WithValue(state.Span).ToJson());
            return;
        }

        await call.PrintAsync(state, cancellation);
        if (reader.Group.Folder == Folders.States)
        {
            call.Shell.Error.WriteLine($"revision {record.Revision}");
        }
    }

    private static async Task PrintEventsAsync(DataInvocation call, GrainReader reader, GrainReport grain)
    {
        await using var lines = new LineBuffer(call.Shell);
        await foreach ((long version, PlainValue stored) in reader.ReadEventsAsync())
        {
            GrainReport report = grain.WithValue(stored.Json ?? stored.Stored.Span) with { Version = version, EventType = stored.Type };
            string value = stored.Json is null ? ByteText.Escape(stored.Stored.Span) : report.Value!;
            await lines.WriteLineAsync(call.Json ? report.ToJson() : $"{version}\t{Line(stored.Type ?? "-")}\t{value}");
        }
    }
}

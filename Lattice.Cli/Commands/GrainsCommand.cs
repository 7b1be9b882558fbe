using System.CommandLine;
using System.Text;
using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary>JSON output of <c>lattice grains</c>, documented in <c>docs/json-output.md</c>.</summary>
internal sealed record GrainReport(string Service, string State, string Type)
{
    public long? Records { get; init; }

    public string? Grain { get; init; }

    public ulong? Revision { get; init; }

    public DateTimeOffset? Expires { get; init; }

    public string? Value { get; init; }

    public string? ValueBase64 { get; init; }

    public static GrainReport Of(StateGroup group) => new(group.Service, group.State, group.Type);
}

/// <summary><c>lattice grains</c>: reads the states that Orleans applications have stored.</summary>
internal static class GrainsCommand
{
    private const string ServiceHelp = "Service id of the application";

    public static Command Create(Shell shell) =>
        new("grains", "Lists and shows the stored states of Orleans grains.") { List(shell), Show(shell) };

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
        long records = await CountCommand.CountAsync(call.Client, group.Prefix, cancellation);
        await lines.WriteLineAsync(
            call.Json ? Json(GrainReport.Of(group) with { Records = records }) : Line(group.Service, group.State, group.Type, $"{records}")
        );
    }

    private static async Task ListAsync(DataInvocation call, StateGroup group, LineBuffer lines, CancellationToken cancellation)
    {
        (ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> end) = KeyRange.Prefix(group.Prefix);
        await foreach (ScannedRecord found in call.Client.ScanAsync(prefix, end, cancellation: cancellation))
        {
            if (!StateValue.IsCleared(found.Record.Value))
            {
                string grain = $"{group.Type}/{Encoding.UTF8.GetString(found.Key.Span[prefix.Length..])}";
                await lines.WriteLineAsync(call.Json ? Json(Describe(group, grain, found.Record)) : Line(grain, group.State));
            }
        }
    }

    private static Command Show(Shell shell)
    {
        var service = new Argument<string>("SERVICE") { Description = ServiceHelp };
        var grain = new Argument<string>("GRAIN") { Description = "Id of the grain: TYPE/KEY" };
        var name = new Option<string?>("--state") { Description = "Name of the state, if the grain has several", HelpName = "NAME" };
        return DataCommand.Create(
            shell,
            "show",
            "Prints the state of a grain as its serializer has written it. Exit code 1 if there is none.",
            [service, grain, name],
            async (call, cancellation) =>
            {
                (string application, string id) = (call.Parsed.GetRequiredValue(service), call.Parsed.GetRequiredValue(grain));
                if (id.Split('/', 2) is not [{ Length: > 0 } type, { Length: > 0 } key])
                {
                    throw new CommandFailedException(
                        ExitCodes.Usage,
                        $"'{Line(id)}' is no grain id. Give TYPE/KEY, as 'grains list' prints it."
                    );
                }

                IAsyncEnumerable<StateGroup> groups = call.Parsed.GetValue(name) is { } only
                    ? new[] { new StateGroup(application, only, type) }.ToAsyncEnumerable()
                    : StateGroups.FindAsync(call.Client, application, cancellation).Where(group => group.Type == type);
                var states = new List<(StateGroup Group, LatticeRecord Record, ReadOnlyMemory<byte> Bytes)>();
                await foreach (StateGroup group in groups)
                {
                    if (await ReadAsync(call.Client, group, key, cancellation) is ({ } record, { } bytes))
                    {
                        states.Add((group, record, bytes));
                    }
                }

                if (states is not [var state])
                {
                    string names = Line(string.Join(", ", states.Select(other => other.Group.State)));
                    throw states.Count == 0
                        ? NotFound($"The grain '{Line(id)}' has no stored state.")
                        : new CommandFailedException(ExitCodes.Usage, $"The grain has the states {names}. Choose one with --state.");
                }

                RecordReport value = new RecordReport().WithValue(state.Bytes.Span);
                if (call.Json)
                {
                    call.Shell.Out.WriteLine(
                        Json(Describe(state.Group, id, state.Record) with { Value = value.Value, ValueBase64 = value.ValueBase64 })
                    );
                }
                else
                {
                    await call.PrintAsync(state.Bytes, cancellation);
                }

                return ExitCodes.Success;
            },
            DataOptions.Json
        );
    }

    private static async Task<(LatticeRecord?, ReadOnlyMemory<byte>?)> ReadAsync(
        ILatticeClient client,
        StateGroup group,
        string key,
        CancellationToken cancellation
    )
    {
        byte[] first = RecordKey.Of(
            RecordKey.Prefix(group.Service, Folders.States),
            Encoding.UTF8.GetBytes($"{group.Type}/{key}"),
            group.State
        );
        try
        {
            return await new StateParts(RecordKey.Prefix(group.Service, Folders.StateParts)).ReadAsync(client, first, cancellation);
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException or NotSupportedException)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The state cannot be read. {e.Message}", e);
        }
    }

    private static GrainReport Describe(StateGroup group, string grain, LatticeRecord record) =>
        GrainReport.Of(group) with
        {
            Grain = grain,
            Revision = record.Revision,
            Expires = record.ExpiresAt,
        };

    private static CommandFailedException NotFound(string message) =>
        new(ExitCodes.Negative, $"{message} 'lattice grains list' shows the services and grain types.");

    private static string Line(params string[] columns) =>
        string.Join('\t', columns.Select(text => ByteText.Escape(Encoding.UTF8.GetBytes(text))));

    private static string Json(GrainReport report) => JsonSerializer.Serialize(report, CliJson.Lines.GrainReport);
}

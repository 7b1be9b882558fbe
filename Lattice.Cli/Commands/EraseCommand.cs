using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Operations;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Grains;
using static Lattice.Cli.Commands.GrainArguments;

namespace Lattice.Cli.Commands;

/// <summary>JSON output of <c>lattice grains erase</c>.</summary>
internal sealed record ErasureReport(string Service, string[] Grains, string[] Streams, Dictionary<string, long> Records);

/// <summary><c>lattice grains erase</c>.</summary>
internal sealed class EraseCommand(Shell shell)
{
    private readonly Argument<string> _service = new("SERVICE") { Description = ServiceHelp };
    private readonly Argument<string[]> _grains = new("GRAIN") { Description = "Ids: TYPE/KEY", Arity = ArgumentArity.OneOrMore };
    private readonly Option<string[]> _streams = new("--stream")
    {
        Description = "Erase this stream, in place of all with the key of a grain. Repeat it for several",
        HelpName = "NAMESPACE/KEY",
    };
    private readonly Option<bool> _keepStreams = new("--keep-streams") { Description = "Erase no stream" };
    private readonly Option<string?> _numbers = new("--numbers")
    {
        Description = "A key of digits is a 'decimal' integer as in your code, or 'listed' as 'grains list' prints it",
        HelpName = "FORM",
    };
    private readonly Option<bool> _allowsEmpty = new("--allow-empty") { Description = "Accept a grain that has no data in the cluster" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only print what would be removed" };
    private readonly Option<bool> _yes = new("--yes") { Description = "Do not ask for confirmation" };

    public Command Create() =>
        DataCommand.Create(
            shell,
            "erase",
            "Removes all data of grains and their streams for good, and prints the number of records. No restore brings it back.",
            [_service, _grains, _streams, _keepStreams, _numbers.AcceptOnlyFromAmong("decimal", "listed"), _allowsEmpty, _dryRun, _yes],
            RunAsync,
            DataOptions.Json
        );

    private static string Describe(Dictionary<string, long> records) =>
        records.Count == 0 ? "no records" : string.Join(", ", records.Select(kind => $"{kind.Key}: {kind.Value}"));

    /// <summary>Orleans stores the integer key 597 as 255. A mistake here would erase another customer.</summary>
    private static string AsListed(string id, string? numbers)
    {
        if (
            numbers == "listed"
            || id.Split('/', 2) is not [var type, var key]
            || !long.TryParse(key, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
        )
        {
            return id;
        }

        string listed = string.Create(CultureInfo.InvariantCulture, $"{type}/{number:X}");
        return numbers == "decimal" || listed == id
            ? listed
            : throw new ArgumentException(
                $"Orleans stores an integer key in hexadecimal digits, so the number {key} is {listed}. If you mean that number, add "
                    + "'--numbers decimal'. If the key is a text, or is from 'grains list' or a mirror, add '--numbers listed'. "
                    + "Nothing was erased."
            );
    }

    /// <summary>Whether an id is how the commands print that of a grain with data.</summary>
    private static async Task<bool> IsEscapedIdAsync(DataInvocation call, string service, string id, CancellationToken cancellation)
    {
        string meant = Unescape(id);
        return meant != id && (await ErasurePlan.MakeAsync(call.Client, service, [meant], [], cancellation)).GrainsWithData.Count > 0;
    }

    /// <summary>A misspelled id would otherwise be reported as erased.</summary>
    private async Task RequireDataAsync(DataInvocation call, ErasurePlan plan, CancellationToken cancellation)
    {
        var marks = new ErasureMarks(call.Client, plan.Service);
        foreach (string grain in plan.Grains.Except(plan.GrainsWithData))
        {
            bool isAccepted =
                call.Parsed.GetValue(_allowsEmpty) || await marks.ExistsAsync(ErasedData.OfGrain(plan.Service, grain), cancellation);
            if (!isAccepted || await IsEscapedIdAsync(call, plan.Service, grain, cancellation))
            {
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"The grain '{Line(grain)}' has no data. Nothing was erased. "
                        + (
                            DescribeEscapes(grain)
                            ?? "Give the id as 'lattice grains list' prints it: a Guid has no hyphens, and case matters. "
                                + "If the id is right, add --allow-empty, which also keeps it out of restores."
                        )
                );
            }
        }
    }

    private async Task<int> RunAsync(DataInvocation call, CancellationToken cancellation)
    {
        ErasurePlan plan = await PlanAsync(call, cancellation);
        await RequireDataAsync(call, plan, cancellation);
        Dictionary<string, long> records = GrainErasure.Describe(plan.Found);
        bool isDry = call.Parsed.GetValue(_dryRun);
        if (plan.Namesakes is [_, ..])
        {
            shell.Error.WriteLine(Line($"lattice: These grains have the same key, and stay: {string.Join(", ", plan.Namesakes)}."));
        }

        string subjects = Line(string.Join(", ", plan.Grains.Concat(plan.Streams.Select(stream => $"the stream {stream}"))));
        if (!isDry)
        {
            string warning =
                $"This erases {subjects} ({Describe(records)}). No restore brings them back, and they take no writes for an hour.";
            OperationConfirmation.Require(shell, new OperationPlan { Warning = warning, Confirmation = "yes" }, call.Parsed.GetValue(_yes));
            records = await EraseAsync(call, plan, cancellation);
            shell.Error.WriteLine(
                "lattice: The bytes usually leave the nodes' files within 30 minutes. Until then, a new backup has them too. "
                    + "A mirror deletes its rows as soon as it runs."
            );
        }

        shell.Out.WriteLine(
            call.Json
                ? JsonSerializer.Serialize(
                    new ErasureReport(plan.Service, plan.Grains, [.. plan.Streams], records),
                    CliJson.Lines.ErasureReport
                )
                : $"{(isDry ? "would erase" : "erased")} {subjects} ({Describe(records)})"
        );
        return ExitCodes.Success;
    }

    private async Task<ErasurePlan> PlanAsync(DataInvocation call, CancellationToken cancellation)
    {
        (string service, string[] named) = (call.Parsed.GetRequiredValue(_service), call.Parsed.GetValue(_streams) ?? []);
        bool keepsStreams = call.Parsed.GetValue(_keepStreams);
        try
        {
            if (Array.Exists(named, stream => keepsStreams || StreamName.Parse(stream) is null))
            {
                throw new ArgumentException("Give either --keep-streams, or each stream as --stream NAMESPACE/KEY.");
            }

            await ApplicationsCommand.ReadLayoutAsync(call, service, cancellation);
            StreamName[]? streams = named is [] && !keepsStreams ? null : Array.ConvertAll(named, stream => StreamName.Parse(stream)!);
            return await ErasurePlan.MakeAsync(
                call.Client,
                service,
                [.. call.Parsed.GetRequiredValue(_grains).Select(id => AsListed(id, call.Parsed.GetValue(_numbers))).Distinct()],
                streams,
                cancellation
            );
        }
        catch (ArgumentException e)
        {
            throw new CommandFailedException(ExitCodes.Usage, Line(e.Message), e);
        }
        catch (InvalidOperationException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, Line($"{e.Message} See --stream and --keep-streams."), e);
        }
    }

    private static async Task<Dictionary<string, long>> EraseAsync(DataInvocation call, ErasurePlan plan, CancellationToken cancellation)
    {
        try
        {
            return await new GrainErasure(call.Client, plan, AskSiloAsync, TimeProvider.System).RunAsync(cancellation);
        }
        catch (InvalidOperationException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, Line(e.Message), e);
        }

        async Task AskSiloAsync(SiloRequest request)
        {
            if (await new SiloRequests(call.Client, plan.Service, TimeProvider.System).TryReleaseAsync(request, cancellation) is { } cause)
            {
                throw new CommandFailedException(
                    ExitCodes.Unavailable,
                    $"The records are deleted, but a silo may still have the grains in its memory. Repeat the command. {Line(cause)}"
                );
            }
        }
    }
}

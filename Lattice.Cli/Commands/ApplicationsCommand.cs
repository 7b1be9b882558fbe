using System.CommandLine;
using System.Text;
using System.Text.Json;
using Lattice.Cli.Applications;
using Lattice.Cli.Operations;
using Lattice.Client.Core.Applications;
using Lattice.Grains;
using Lattice.Silo.Records;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice applications</c>: shows what the Orleans providers do, and handles undelivered events.</summary>
internal sealed class ApplicationsCommand(Shell shell)
{
    private readonly Argument<string> _service = new("SERVICE") { Description = "Service id of the application" };
    private readonly Argument<string?> _anyService = new("SERVICE")
    {
        Description = "Service id of the application",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Argument<string> _provider = new("PROVIDER") { Description = "Name of the stream provider" };
    private readonly Argument<string> _class = new("CLASS") { Description = "Grain type, as 'applications show' prints it" };
    private readonly Option<bool> _allStates = new("--all-states") { Description = "Search all states for the largest, not only 128 MiB" };
    private readonly Option<bool> _yes = new("--yes") { Description = "Do not ask for confirmation" };

    public static Command Create(Shell shell) =>
        new("applications", "Shows what Orleans applications store, and handles their dead letters.")
        {
            new ApplicationsCommand(shell).Show(),
            new ApplicationsCommand(shell).Redeliver(),
            new ApplicationsCommand(shell).Discard(),
            new ApplicationsCommand(shell).ForgetSubscriber(),
            new ApplicationsCommand(shell).Resume(),
        };

    private static string Escape(string text) => ByteText.Escape(Encoding.UTF8.GetBytes(text));

    private Command Show() =>
        DataCommand.Create(
            shell,
            "show",
            "Prints silos, states, indexes, stream queues, dead letters and reminders. Without SERVICE: those of all applications.",
            [_anyService, _allStates],
            ShowAsync,
            DataOptions.Json
        );

    private Command Redeliver() =>
        DataCommand.Create(
            shell,
            "redeliver",
            "Returns all dead letters of a stream provider to their queues.",
            [_service, _provider],
            (call, cancellation) => ForEachQueueAsync(call, "redelivered", letters => letters.RedeliverAsync(cancellation), cancellation),
            DataOptions.Json
        );

    private Command Discard() =>
        DataCommand.Create(
            shell,
            "discard",
            "Deletes all dead letters of a stream provider.",
            [_service, _provider, _yes],
            (call, cancellation) =>
            {
                Confirm(call, "This deletes all dead letters of the stream provider. No subscriber gets these events any more.");
                return ForEachQueueAsync(call, "discarded", letters => letters.DiscardAsync(cancellation), cancellation);
            },
            DataOptions.Json
        );

    private Command ForgetSubscriber() =>
        DataCommand.Create(
            shell,
            "forget-subscriber",
            "Stops keeping events for an implicit subscriber class that was removed or renamed.",
            [_service, _provider, _class, _yes],
            ForgetSubscriberAsync,
            DataOptions.None
        );

    private Command Resume() =>
        DataCommand.Create(
            shell,
            "resume",
            "Lets an application in a copy for tests fire its reminders and jobs, and deliver its events.",
            [_service, _yes],
            ResumeAsync,
            DataOptions.None
        );

    private async Task<int> ResumeAsync(DataInvocation call, CancellationToken cancellation)
    {
        string service = call.Parsed.GetRequiredValue(_service);
        bool isPaused = (await ReadLayoutAsync(call, service, cancellation)).IsPaused;
        if (isPaused)
        {
            Confirm(
                call,
                "This fires the reminders and delivers the events that were copied from production. They may reach real customers."
            );
            await RecordsOf(call).UpdateAsync(layout => layout with { IsPaused = false }, cancellation);
        }

        shell.Out.WriteLine(isPaused ? $"resumed {Escape(service)}" : $"{Escape(service)} is not paused");
        return ExitCodes.Success;
    }

    private async Task<int> ShowAsync(DataInvocation call, CancellationToken cancellation)
    {
        List<string> services = call.Parsed.GetValue(_anyService) is { } only
            ? [only]
            : await ApplicationSearch.FindAllAsync(call.Client, cancellation).ToListAsync(cancellation);
        foreach (string service in services)
        {
            // Explains a missing or damaged layout.
            await ReadLayoutAsync(call, service, cancellation);
            ApplicationReport report = await new ApplicationReader(call.Client, service, cancellation).ReadWithCensusAsync();
            long searched = call.Parsed.GetValue(_allStates) ? long.MaxValue : LargestStates.UsualBytes;
            report = await LargestStates.AddToAsync(report, call.Client, searched, cancellation);
            IEnumerable<string> lines = call.Json
                ? [JsonSerializer.Serialize(report, CliJson.Lines.ApplicationReport)]
                : ApplicationText.LinesOf(report).Select(columns => string.Join('\t', columns.Select(Escape)));
            foreach (string line in lines)
            {
                shell.Out.WriteLine(line);
            }
        }

        return services.Count > 0 ? ExitCodes.Success : throw NotFound("No Orleans application has stored a layout.");
    }

    private async Task<int> ForEachQueueAsync(
        DataInvocation call,
        string verb,
        Func<DeadLetters, Task<int>> handle,
        CancellationToken cancellation
    )
    {
        QueueStatus[] queues = await SurveyAsync(call, cancellation);
        long count = (await Task.WhenAll(queues.Select(status => handle(new DeadLetters(call.Client, status.Queue))))).Sum();
        shell.Out.WriteLine(
            call.Json
                ? JsonSerializer.Serialize(new DeadLettersReport(count), CliJson.Lines.DeadLettersReport)
                : $"{verb} {count} {(count == 1 ? "dead letter" : "dead letters")}"
        );
        return ExitCodes.Success;
    }

    private async Task<int> ForgetSubscriberAsync(DataInvocation call, CancellationToken cancellation)
    {
        (string provider, string name) = (call.Parsed.GetRequiredValue(_provider), call.Parsed.GetRequiredValue(_class));
        QueueStatus[] queues = await SurveyAsync(call, cancellation);
        StreamLayout present = (await ReadLayoutAsync(call, call.Parsed.GetRequiredValue(_service), cancellation)).Streams[provider];
        if (!present.Subscribers.Select(known => known.Class).Concat(queues.SelectMany(queue => queue.Behind)).Contains(name))
        {
            throw NotFound($"The stream provider has no subscriber class '{Escape(name)}'. 'lattice applications show' lists them.");
        }

        Confirm(call, $"This deletes the events that are kept for '{Escape(name)}'. If the class returns, it gets only later events.");
        await RecordsOf(call).UpdateAsync(layout => layout.With(provider, layout.Streams[provider].Forget(name)), cancellation);
        shell.Out.WriteLine($"forgot {Escape(name)}");
        return ExitCodes.Success;
    }

    private async Task<QueueStatus[]> SurveyAsync(DataInvocation call, CancellationToken cancellation)
    {
        string provider = call.Parsed.GetRequiredValue(_provider);
        return (await ReadLayoutAsync(call, call.Parsed.GetRequiredValue(_service), cancellation)).Streams.ContainsKey(provider)
            ? await new QueueSurvey(call.Client, call.Parsed.GetRequiredValue(_service), provider).ReadAsync(first: 0, cancellation)
            : throw NotFound($"The application has no stream provider '{Escape(provider)}'. 'lattice applications show' lists them.");
    }

    public static async Task<Layout> ReadLayoutAsync(DataInvocation call, string service, CancellationToken cancellation)
    {
        try
        {
            return await new LayoutRecords(call.Client, service).ReadAsync(cancellation) is { Version: > 0 } layout
                ? layout
                : throw NotFound("No silo with this ServiceId and the providers of version 0.6.0 or later has stored a layout.");
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException or JsonException)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The layout cannot be read. {e.Message}", e);
        }
    }

    private LayoutRecords RecordsOf(DataInvocation call) => new(call.Client, call.Parsed.GetRequiredValue(_service));

    private void Confirm(DataInvocation call, string warning) =>
        OperationConfirmation.Require(shell, new OperationPlan { Warning = warning, Confirmation = "yes" }, call.Parsed.GetValue(_yes));

    private static CommandFailedException NotFound(string message) => new(ExitCodes.Negative, message);
}

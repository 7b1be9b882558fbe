using System.Globalization;
using Lattice.Client.Core.Applications;

namespace Lattice.Cli.Applications;

/// <summary>JSON output of the commands that change dead letters.</summary>
internal sealed record DeadLettersReport(long DeadLetters);

/// <summary>The text of <c>lattice applications show</c>.</summary>
internal static class ApplicationText
{
    /// <summary>Returns the columns of each line. The first one names its kind.</summary>
    public static IEnumerable<string[]> LinesOf(ApplicationReport report) =>
        [
            ["application", report.Service],
            .. report.Warnings.Select(warning => (string[])["warning", warning]),
            .. report.Silos.Select(silo => (string[])["silo", silo.Address, silo.Cluster, silo.Application]),
            .. report.States.Select(state =>
                (string[])[state.Kind, state.Name, state.Grain, state.Storage is "" ? "-" : state.Storage, $"{state.Records} records"]
            ),
            .. report.LargestStates!.Select(state => (string[])["large state", state.Name, state.Grain, $"{state.Bytes} bytes"]),
            .. IfKnown(report.IsSearchPartial is true ? "Not all states were searched for large ones. Add --all-states." : null)
                .Select(text => (string[])["note", text]),
            .. report.Indexes.Select(LineOf),
            .. report.Streams.SelectMany(LinesOf),
            .. report.Reminders!.Select(kind => (string[])["reminders", kind.Name ?? "(other names)", kind.Grain, $"{kind.Count}"]),
        ];

    private static string[] LineOf(IndexReport index) =>
        [
            index.Unique ? "unique index" : "index",
            index.Name,
            index.Type,
            index.Storage,
            index.Phase,
            .. IfKnown(index.Obstacle ?? (index.Phase == "building" ? $"{index.States} states read" : null)),
        ];

    private static IEnumerable<string[]> LinesOf(StreamsReport streams) =>
        [
            ["streams", streams.Provider, $"{new QueuePlan(streams.QueueCount, streams.RelaysOutboxEvents)}", streams.Phase],
            .. streams.Subscribers.Select(name =>
                (string[])
                    ["subscriber", streams.Provider, name, streams.Queues.Any(queue => queue.Behind.Contains(name)) ? "behind" : "current"]
            ),
            .. streams.Queues.Select(queue => LineOf(streams.Provider, queue)),
            .. streams.DeadLetters.Select(LineOf),
        ];

    private static string[] LineOf(string provider, QueueReport queue) =>
        [
            "queue",
            $"{provider}/{queue.Number}",
            $"{queue.Length} events",
            $"{queue.DeadLetters} dead letters",
            .. IfKnown(queue.OldestEvent is { } oldest ? $"oldest event {TextOf(oldest)}" : null),
        ];

    private static string[] LineOf(DeadLetterReport letter) =>
        [
            "dead letter",
            letter.Key,
            letter.At is { } at ? TextOf(at) : "-",
            letter.Stream ?? "-",
            letter.Subscriber ?? "-",
            letter.Error ?? "-",
        ];

    private static string[] IfKnown(string? column) => column is null ? [] : [column];

    private static string TextOf(DateTimeOffset time) => time.UtcDateTime.ToString("u", CultureInfo.InvariantCulture);
}

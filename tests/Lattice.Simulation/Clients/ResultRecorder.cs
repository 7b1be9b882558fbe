using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Clients;

/// <summary>Checks each reply of one client by itself, and adds it to the history.</summary>
internal sealed class ResultRecorder(int id, Workload workload, CommandMix mix)
{
    public void RecordWrite(PendingCall call, int node, IReadOnlyList<CommandResult> results)
    {
        if (results.Count != call.Commands.Count)
        {
            throw new SimulationFailure($"{call}: {results.Count} results for {call.Commands.Count} commands.");
        }

        for (int i = 0; i < results.Count; i++)
        {
            CommandResult result = results[i];
            Command command = call.Commands[i];
            workload.Trace.Line(
                0,
                $"client {id} gets from node {node}: "
                    + $"{call.LabelOf(i)} {result.Status} revision {result.Revision} after {call.Attempts} attempts"
            );
            if (result.Status == CommandStatus.Refused)
            {
                throw new SimulationFailure($"{call.LabelOf(i)} was refused by node {node}: {result.Code} {result.Message}");
            }

            workload.History.Record(call.LabelOf(i), call.Group, command, result, call.Invoked, workload.Clock.Now);
            workload.Coverage.Count(result.Status == CommandStatus.Done ? "client: commands done" : "client: conditions failed");
            mix.See(command, result);
        }
    }

    public void RecordQuery(PendingCall call, int node, QueryResults results)
    {
        if (results.Code != 0 || results.Results.Count != call.Queries.Count)
        {
            throw new SimulationFailure($"{call} was refused by node {node}: {results.Code} {results.Message}");
        }

        workload.Coverage.Count(call.Kind == CallKind.LocalQuery ? "client: local reads" : "client: linearizable reads");
        workload.Trace.Line(
            0,
            $"client {id} gets from node {node}: {call.Label} at index {results.AppliedIndex} after {call.Attempts} attempts"
        );
        Dictionary<string, SeenRecord> seen = new(StringComparer.Ordinal);
        for (int i = 0; i < results.Results.Count; i++)
        {
            foreach ((string key, SeenRecord record) in KeysSeen(call, call.Queries[i], results.Results[i]))
            {
                if (seen.TryGetValue(key, out SeenRecord other) && other != record)
                {
                    throw new SimulationFailure($"{call}: one reply contains {key} as {other} and as {record}.");
                }

                seen[key] = record;
            }
        }

        foreach ((string key, SeenRecord record) in seen)
        {
            if (call.Kind == CallKind.LocalQuery)
            {
                workload.History.RecordLocalRead(key, record);
            }
            else
            {
                workload.History.RecordRead(call.Label, key, record, call.Invoked, workload.Clock.Now);
            }

            mix.See(key, record);
        }

        Invariants.Check(call, workload.Keys.Of(call.Unit), seen);
    }

    /// <summary>The keys that a result covers: those returned, and those of the range that are absent.</summary>
    private IEnumerable<(string Key, SeenRecord Record)> KeysSeen(PendingCall call, Query query, QueryResult result)
    {
        if (query.To is null)
        {
            return result.Records;
        }

        Dictionary<string, SeenRecord> shown = new(StringComparer.Ordinal);
        string last = "";
        foreach ((string key, SeenRecord record) in result.Records)
        {
            if (
                !record.Present
                || string.CompareOrdinal(key, query.From) < 0
                || (query.To.Length > 0 && string.CompareOrdinal(key, query.To) >= 0)
                || string.CompareOrdinal(last, key) >= 0
            )
            {
                throw new SimulationFailure($"{call}: a scan from {query.From} to {query.To} returns {key} after {last}.");
            }

            shown.Add(key, record);
            last = key;
        }

        if (result.Next.Length > 0 && string.CompareOrdinal(result.Next, last.Length > 0 ? last : query.From) <= 0)
        {
            throw new SimulationFailure($"{call}: a scan from {query.From} that returns {last} continues at {result.Next}.");
        }

        return workload
            .Keys.Of(call.Unit)
            .All.Where(key =>
                string.CompareOrdinal(key, query.From) >= 0
                && (query.To.Length == 0 || string.CompareOrdinal(key, query.To) < 0)
                && (result.Next.Length == 0 || string.CompareOrdinal(key, result.Next) < 0)
            )
            .Select(key => (key, shown.GetValueOrDefault(key)));
    }
}

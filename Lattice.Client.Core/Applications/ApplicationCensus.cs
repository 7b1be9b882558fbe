using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The numbers of an application's states and reminders. Counting reads all their keys.</summary>
/// <remarks><c>Others</c> has the journals and transactional states, which the layout does not list.</remarks>
internal sealed record ApplicationCensus(
    IReadOnlyDictionary<DeclaredState, long> States,
    StatesReport[] Others,
    RemindersReport[] Reminders
)
{
    // Some applications give each reminder another name.
    private const int MaxNames = 100;

    public static async Task<ApplicationCensus> TakeAsync(ILatticeClient client, string service, CancellationToken cancellation)
    {
        Dictionary<DeclaredState, long> states = [];
        foreach (DeclaredState state in (await new LayoutRecords(client, service).ReadAsync(cancellation)).States)
        {
            states[state] = await CountAsync(new StateGroup(service, Folders.States, state.Name, state.Grain));
        }

        List<StatesReport> others = [];
        await foreach (
            StateGroup group in StateGroups
                .FindAsync(client, service, cancellation)
                .Where(group => group.Folder != Folders.States)
                .Take(MaxNames)
        )
        {
            others.Add(new StatesReport(Storage: "", group.State, group.Type, await CountAsync(group), group.Kind));
        }

        Dictionary<(string? Name, string Grain), long> reminders = [];
        await foreach (ScannedRecord found in KeysOf(RecordKey.Prefix(service, Folders.Reminders)))
        {
            // A hash replaces the name and the grain in a key that would be too long.
            (string? Name, string Grain) kind = found.KeyText.Split('/') is [_, _, _, var name, var grain, _, ..]
                ? (Uri.UnescapeDataString(name), grain)
                : (null, "");
            kind = reminders.Count < MaxNames || reminders.ContainsKey(kind) ? kind : (null, kind.Grain);
            reminders[kind] = reminders.GetValueOrDefault(kind) + 1;
        }

        IEnumerable<RemindersReport> kinds = reminders.Select(kind => new RemindersReport(kind.Key.Name, kind.Key.Grain, kind.Value));
        return new ApplicationCensus(states, [.. others], [.. kinds.OrderBy(kind => $"{kind.Grain}/{kind.Name}", StringComparer.Ordinal)]);

        ValueTask<long> CountAsync(StateGroup group) => group.ScanAsync(client, keysOnly: true, cancellation).LongCountAsync(cancellation);

        IAsyncEnumerable<ScannedRecord> KeysOf(byte[] prefix) =>
            client.ScanAsync(prefix, KeyRange.Prefix(prefix).To, keysOnly: true, cancellation: cancellation);
    }
}

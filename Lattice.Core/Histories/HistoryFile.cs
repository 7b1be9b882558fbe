using System.Text.Json;
using Lattice.Core.Disk;
using Lattice.Core.Startup;

namespace Lattice.Core.Histories;

/// <summary>
/// The file <c>history</c>: a line of JSON, and a line with its checksum. The identity file has only the id, and stays small.
/// </summary>
/// <param name="Incarnation">The incarnation that has written it.</param>
/// <param name="Own">The history of the node's data; null: none yet.</param>
/// <param name="Successor">A history that has ended <paramref name="Own"/>. The node does not serve until it has joined it.</param>
/// <param name="Replaced">The histories that the node had before it was restored.</param>
public sealed record HistoryFile(ulong Incarnation, History? Own, History? Successor, ulong[] Replaced)
{
    internal const string Name = "history";

    private const int MaxBytes = 8 << 20;

    private IEnumerable<ulong> AllIds =>
        Replaced.Union(new[] { Own, Successor }.OfType<History>().SelectMany(history => history.Ended.Append(history.Id)));

    /// <summary>Returns what the present incarnation knows.</summary>
    /// <exception cref="NodeIdentityException">The identity names a history, and the file is missing or damaged.</exception>
    internal static HistoryFile Load(IDisk disk, string directory, NodeIdentity node)
    {
        HistoryFile? found = TryRead(disk, directory);
        if (found?.Incarnation == node.Incarnation)
        {
            return found;
        }

        if (node.History != 0)
        {
            throw new NodeIdentityException(Path.Combine(directory, Name), "it is missing, damaged, or belongs to other data.");
        }

        return new HistoryFile(node.Incarnation, Own: null, Successor: null, [.. found?.AllIds ?? []]);
    }

    /// <summary>Tells restored data which histories it replaces. If it begins a history, that one ends them.</summary>
    /// <param name="others">Further histories, which the former directory need not know.</param>
    public static void CarryOver(IDisk disk, string former, string restored, ulong[] others)
    {
        ulong[] replaced = [.. others.Union(TryRead(disk, former)?.AllIds ?? [])];
        if (replaced.Length > 0)
        {
            new HistoryFile(Incarnation: 0, Own: null, Successor: null, replaced).Save(disk, restored);
        }
    }

    internal void Save(IDisk disk, string directory) =>
        disk.ReplaceCheckedLine(Path.Combine(directory, Name), JsonSerializer.Serialize(this, HistoryJson.Default.HistoryFile));

    private static HistoryFile? TryRead(IDisk disk, string directory) =>
        disk.ReadCheckedLine(Path.Combine(directory, Name), MaxBytes) is { } json
            ? JsonSerializer.Deserialize(json, HistoryJson.Default.HistoryFile)
            : null;
}

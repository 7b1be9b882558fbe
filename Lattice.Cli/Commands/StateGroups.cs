using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Commands;

/// <summary>The grain states with the prefix <c>SERVICE/state/STATE/TYPE/</c>.</summary>
internal sealed record StateGroup(string Service, string State, string Type)
{
    public byte[] Prefix => [.. RecordKey.Prefix(Service, Folders.States, State), .. Encoding.UTF8.GetBytes($"{Type}/")];
}

/// <summary>Finds the groups of grain states with about one request for each: it skips the rest of a group, and other records.</summary>
internal static class StateGroups
{
    private const int PageSize = 50;

    /// <param name="client">The client.</param>
    /// <param name="service">Service id of an application; null: all.</param>
    /// <param name="cancellation">Ends the search.</param>
    public static async IAsyncEnumerable<StateGroup> FindAsync(
        ILatticeClient client,
        string? service,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        KeyRange rest = service is null ? default : KeyRange.Prefix(RecordKey.Prefix(service, Folders.States));
        while ((await client.ScanPageAsync(rest, PageSize, cancellation: cancellation)).Records is [_, ..] page)
        {
            foreach (ScannedRecord found in page.Where(found => rest.Contains(found.Key.Span)))
            {
                string[] names = Encoding.Latin1.GetString(found.Key.Span).Split('/', 5);
                if (names is [_, Folders.States, _, _, _])
                {
                    yield return new StateGroup(
                        Uri.UnescapeDataString(Text(names[0])),
                        Uri.UnescapeDataString(Text(names[2])),
                        Text(names[3])
                    );
                }

                // The keys of a folder end before its name and '0', which follows the slash.
                string next = names switch
                {
                    [_, Folders.States, _, _, _] => $"{string.Join('/', names[..4])}0",
                    [_] or [_, Folders.States, _, ..] => $"{string.Join('/', names)}\0",
                    _ => string.CompareOrdinal(string.Join('/', names[1..]), $"{Folders.States}/") < 0
                        ? $"{names[0]}/{Folders.States}/"
                        : $"{names[0]}0",
                };
                rest = new KeyRange(Encoding.Latin1.GetBytes(next), rest.To);
            }
        }
    }

    private static string Text(string bytes) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes));
}

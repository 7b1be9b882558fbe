using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Cli.Archives;

/// <summary>The text of <c>lattice archive list</c>, and of what is wrong with a timeline.</summary>
internal static class InventoryText
{
    // A removed key makes hundreds of objects unreadable.
    private const int MostCauses = 5;

    public static string Heading => Row("Timeline", "From", "To", "Encrypted", "Cause");

    /// <summary>Returns a row for each range that can be restored.</summary>
    public static IEnumerable<string> Rows(TimelineReport timeline) =>
        timeline
            .Ranges.Select(range => (From: Moment.Text(Moment.Of(range.From)), To: Moment.Text(Moment.Of(range.To))))
            .DefaultIfEmpty((From: "-", To: "-"))
            .Select(range => Row($"{timeline.Timeline}", range.From, range.To, timeline.Encrypted ? "yes" : "no", timeline.Cause));

    public static async Task PrintDamageAsync(Shell shell, TimelineInventory inventory)
    {
        int number = inventory.Timeline.Number;
        if (inventory.Expired is [var expired, ..])
        {
            await shell.Error.WriteLineAsync($"lattice: Timeline {number} begins later than its oldest snapshot. {expired}");
        }

        foreach (string cause in inventory.Damage.Take(MostCauses))
        {
            await shell.Error.WriteLineAsync($"lattice: {cause}");
        }

        if (inventory.Damage.Count > MostCauses)
        {
            await shell.Error.WriteLineAsync($"lattice: Timeline {number} has {inventory.Damage.Count - MostCauses} more such objects.");
        }

        foreach ((RestorableRange before, RestorableRange after) in inventory.Ranges.Zip(inventory.Ranges.Skip(1)))
        {
            await shell.Error.WriteLineAsync(
                $"lattice: Timeline {number} cannot restore the time between {Moment.Text(before.ToMs)} and {Moment.Text(after.FromMs)}."
            );
        }
    }

    private static string Row(string timeline, string from, string to, string encrypted, string cause) =>
        $"{timeline, -10}{from, -26}{to, -26}{encrypted, -11}{cause}";
}

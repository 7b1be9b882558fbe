namespace Lattice.Bench.Report;

/// <summary>A table in Markdown. Each command prints one, and everything else to standard error, so that a page can take it over.</summary>
/// <param name="labels">Number of columns with text; the others have figures.</param>
/// <param name="columns">The headings.</param>
internal sealed class Table(int labels, params string[] columns)
{
    private readonly List<string[]> _rows = [columns, [.. columns.Select((_, column) => column < labels ? "---" : "---:")]];

    public static string Percent(double share) => $"{100 * share:0} %";

    public static string Milliseconds(double p50Microseconds, double p99Microseconds) =>
        $"{p50Microseconds / 1e3:N1} / {p99Microseconds / 1e3:N1}";

    /// <summary>A rate, with the failed requests if there were any.</summary>
    public static string Rate(double perSecond, long errors) => errors == 0 ? $"{perSecond:N0}" : $"{perSecond:N0} ({errors:N0} errors)";

    public void Add(params string[] cells) => _rows.Add(cells);

    /// <summary>Leaves out the columns that are empty.</summary>
    public override string ToString()
    {
        bool IsUsed(string cell, int column) => _rows.Skip(2).Any(row => row[column].Length > 0);
        return string.Concat(_rows.Select(row => $"| {string.Join(" | ", row.Where(IsUsed))} |\n"));
    }
}

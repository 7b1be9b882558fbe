using System.Globalization;

namespace Lattice.Orleans;

/// <summary>Result of reading all stored states and events with the classes of a build. Its numbers count records.</summary>
public sealed class StateReport
{
    private const int MaxDetails = 1000;

    private readonly List<string> _details = [];

    internal StateReport() { }

    /// <summary>Number of the changes of classes that keep a silo of this build from starting.</summary>
    public long Conflicts { get; private set; }

    /// <summary>Number of the records that the classes read with all their values.</summary>
    public long Exact { get; private set; }

    /// <summary>Number of the records with a value for which the classes have no member, and that is not declared as removed.</summary>
    public long Incomplete { get; private set; }

    /// <summary>Number of the records that the classes cannot read.</summary>
    public long Unreadable { get; private set; }

    /// <summary>Number of the records that no grain class of this build declares, or whose key is too long to show its grain.</summary>
    public long Unchecked { get; private set; }

    /// <summary>The first 1,000 findings, each with its key and reason.</summary>
    public IReadOnlyList<string> Details => _details;

    /// <summary>Whether the build starts, and reads every record with all its values.</summary>
    public bool IsExact => Conflicts + Incomplete + Unreadable + Unchecked == 0;

    /// <summary>Returns the counts, and a line for each detail.</summary>
    public override string ToString()
    {
        string counts = string.Create(
            CultureInfo.InvariantCulture,
            $"Exact: {Exact}. Incomplete: {Incomplete}. Unreadable: {Unreadable}. Unchecked: {Unchecked}. Conflicts: {Conflicts}."
        );
        bool isEmpty = IsExact && Exact == 0;
        return string.Join(
            '\n',
            [isEmpty ? $"{counts} No state or journal is stored for this ServiceId. Check that it is the right one." : counts, .. _details]
        );
    }

    internal void AddConflict(string conflict)
    {
        Conflicts++;
        AddDetail(conflict);
    }

    internal void AddRead(string key, string[] unread)
    {
        if (unread is [])
        {
            Exact++;
            return;
        }

        Incomplete++;
        AddDetail($"{key} has values for members that this build lacks: {string.Join(", ", unread)}.");
    }

    internal void AddUnreadable(string key, string reason)
    {
        Unreadable++;
        AddDetail($"{key} cannot be read. {reason}");
    }

    internal void AddUnchecked(string key)
    {
        Unchecked++;
        AddDetail($"{key} was not checked, because no grain class of this build is known to have it.");
    }

    private void AddDetail(string detail)
    {
        if (_details.Count < MaxDetails)
        {
            _details.Add(detail.ReplaceLineEndings(" "));
        }
    }
}

namespace Lattice.Archive.Timelines;

/// <summary>The timelines that one cluster has written without a restore in between. Each names the one that it replaces.</summary>
public static class Lineage
{
    /// <summary>Returns a timeline and those before it, the newest first.</summary>
    public static List<Timeline> Of(Timeline newest, IEnumerable<Timeline> all)
    {
        List<Timeline> lineage = [newest];
        foreach (Timeline earlier in all.OrderByDescending(timeline => timeline.Number))
        {
            if (earlier.Number == lineage[^1].Header.Replaces)
            {
                lineage.Add(earlier);
            }
        }

        return lineage;
    }
}

namespace Lattice.Core.Disk;

/// <summary>Advice that several errors share.</summary>
internal static class Remedies
{
    /// <summary>A node cannot know whether the others have its data, so it never advises to delete it.</summary>
    public const string TakeDataFromOthers =
        "If 'lattice status' shows that the other nodes have a quorum, move the data directory aside and start the node again: "
        + "they then send it the data. Otherwise keep the directory, which may have the only copy.";
}

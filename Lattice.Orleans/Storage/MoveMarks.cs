using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Storage;

/// <summary>Keys of the records that say how far the move of a storage is.</summary>
internal static class MoveMarks
{
    /// <summary>Exists once a silo with <c>MoveFrom</c> has run. It has the name of the former storage.</summary>
    public static byte[] Begun(string service, string storage) => RecordKey.Prefix(service, Folders.Moved, "begun", storage)[..^1];

    /// <summary>Exists if the last copy or comparison of all states has found each of this storage in Lattice.</summary>
    public static byte[] Finished(string service, string storage) => RecordKey.Prefix(service, Folders.Moved, "storages", storage)[..^1];
}

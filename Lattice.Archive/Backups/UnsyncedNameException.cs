namespace Lattice.Archive.Backups;

/// <summary>A complete file has got its name, and so has replaced any former one, but its folder could not be synced.</summary>
public sealed class UnsyncedNameException(string path, IOException cause)
    : IOException($"{path} was written, but a power failure may undo that. {cause.Message} Then repeat the command.", cause);

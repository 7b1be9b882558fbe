namespace Lattice.Archive.Format;

/// <summary>The target works, but its content cannot be used. The message has the cause and the remedy.</summary>
public sealed class ArchiveException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>Whether an object would open with another key.</summary>
    public bool LacksKey => GetBaseException() is KeyNotFoundException;
}

namespace Lattice.Core.Disk;

/// <summary>
/// Thrown when the system has no file descriptor or memory left for an access. The file may be intact, and the access may succeed
/// later.
/// </summary>
internal sealed class ResourceShortageException(string message, Exception? inner = null) : IOException(message, inner);

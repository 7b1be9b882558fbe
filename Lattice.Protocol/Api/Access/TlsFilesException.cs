namespace Lattice.Grains.Access;

/// <summary>Certificate files are invalid or unreadable. The message gives the reason and the remedy.</summary>
public sealed class TlsFilesException(string message, Exception? inner = null) : Exception(message, inner);

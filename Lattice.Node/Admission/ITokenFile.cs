using Lattice.Grains.Access;

namespace Lattice.Node.Admission;

/// <summary>The tokens file of a running node.</summary>
public interface ITokenFile
{
    string Path { get; }

    bool Exists { get; }

    /// <summary>Whether the file has changed since the last call. It is called for every request, so it has to be quick.</summary>
    bool HasChanged();

    /// <summary>Reads all tokens. Returns none if the file does not exist.</summary>
    /// <exception cref="TokenFileException">The file is unreadable or invalid.</exception>
    IReadOnlyList<TokenRecord> Read();
}

/// <summary>The tokens file is unusable. The message has the reason and the remedy.</summary>
public sealed class TokenFileException(string message, Exception? inner = null) : Exception(message, inner);

namespace Lattice.Silo.Embedding;

/// <summary><c>[http]</c>: The HTTP API for records.</summary>
public sealed class HttpOptions : OptionsSection
{
    internal HttpOptions() { }

    /// <summary><c>address</c>: host:port of the API. Null: none.</summary>
    public string? Address { get; set; }

    /// <summary><c>hosts</c>: Host names under which callers without a token and without TLS reach it, separated by commas.</summary>
    public string? Hosts { get; set; }
}

namespace Lattice.Silo.Configuration;

/// <summary>An error in a configuration file.</summary>
/// <param name="File">Path of the file.</param>
/// <param name="Line">Line number, from 1; 0: something is missing.</param>
/// <param name="Key">The key with its table; empty: the error concerns no key.</param>
/// <param name="Message">The problem and the allowed values.</param>
public sealed record SettingsError(string File, int Line, string Key, string Message)
{
    /// <summary>Formats the error as <c>FILE:LINE: KEY: MESSAGE</c>.</summary>
    public override string ToString() => $"{File}{(Line > 0 ? $":{Line}" : "")}: {(Key.Length > 0 ? $"{Key}: " : "")}{Message}";
}

/// <summary>Result of reading a configuration file.</summary>
/// <param name="Settings">The settings; null if there are errors.</param>
/// <param name="Errors">All errors, ordered by line.</param>
public sealed record SettingsResult(NodeSettings? Settings, IReadOnlyList<SettingsError> Errors)
{
    /// <summary>Warnings about valid settings that are probably not intended.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

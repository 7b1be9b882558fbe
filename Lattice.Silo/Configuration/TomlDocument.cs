namespace Lattice.Silo.Configuration;

/// <summary>A value in a configuration file, with its position.</summary>
/// <param name="Section">Name of its table.</param>
/// <param name="Key">Name of the key.</param>
/// <param name="Value">A long, bool or string; null for any other type.</param>
/// <param name="Text">The value as written in the file.</param>
/// <param name="Line">Line number, from 1.</param>
internal sealed record TomlValue(string Section, string Key, object? Value, string Text, int Line);

/// <summary>An element of an array of tables.</summary>
/// <param name="Section">Name of the array.</param>
/// <param name="Values">Values of the element.</param>
/// <param name="Line">Line number of the header.</param>
internal sealed record TomlElement(string Section, IReadOnlyList<TomlValue> Values, int Line);

/// <summary>A parsed configuration file: values with their line numbers, in file order.</summary>
/// <param name="Values">Values outside of arrays of tables.</param>
/// <param name="Elements">Elements of arrays of tables.</param>
/// <param name="Sections">Headers of the tables.</param>
/// <param name="Mistakes">Syntax errors.</param>
internal sealed record TomlDocument(
    IReadOnlyList<TomlValue> Values,
    IReadOnlyList<TomlElement> Elements,
    IReadOnlyList<(string Section, int Line)> Sections,
    IReadOnlyList<(int Line, string Message)> Mistakes
);

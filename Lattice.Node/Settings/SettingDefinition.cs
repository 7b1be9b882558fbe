using System.Globalization;

namespace Lattice.Node.Settings;

/// <summary>Type of a setting's value.</summary>
public enum SettingKind
{
    Integer,
    Boolean,
    Text,
    Address,
}

/// <summary>
/// Definition of a key in the configuration file. Parsing, validation, <c>config generate</c>, <c>config show</c> and the
/// documentation are derived from it.
/// </summary>
/// <param name="Section">Table that contains the key.</param>
/// <param name="Key">The key.</param>
/// <param name="Kind">Type of the value.</param>
/// <param name="Default">Default value, which may depend on the node id and the paths.</param>
/// <param name="Meaning">Description for generated files and the documentation.</param>
public sealed record SettingDefinition(
    string Section,
    string Key,
    SettingKind Kind,
    Func<int, LatticePaths, object> Default,
    string Meaning
)
{
    /// <summary>Minimum of an integer.</summary>
    public long Min { get; init; }

    /// <summary>Maximum of an integer.</summary>
    public long Max { get; init; } = long.MaxValue;

    /// <summary>Allowed texts, each with the value of its property; empty: any.</summary>
    public IReadOnlyList<(string Text, object Value)> Choices { get; init; } = [];

    public IReadOnlyList<string> Values => [.. Choices.Select(choice => choice.Text)];

    /// <summary>Path of its property in <see cref="NodeSettings"/>, if <see cref="SettingBinding"/> cannot derive it.</summary>
    public string? Property { get; init; }

    /// <summary>Whether an empty text is valid.</summary>
    public bool MayBeEmpty { get; init; }

    internal SettingDefinition In(string property) => this with { Property = property };

    public string Name => $"{Section}.{Key}";

    /// <summary>Returns a value as a file has it.</summary>
    public static string Quote(object value) =>
        value switch
        {
            bool flag => flag ? "true" : "false",
            string text => $"\"{text.Replace("\\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"",
            _ => string.Create(CultureInfo.InvariantCulture, $"{value}"),
        };

    internal static SettingDefinition Integer(string section, string key, long value, long min, long max, string meaning) =>
        new(section, key, SettingKind.Integer, (_, _) => value, meaning) { Min = min, Max = max };

    internal static SettingDefinition Text(string section, string key, string value, string meaning) =>
        new(section, key, SettingKind.Text, (_, _) => value, meaning);

    internal static SettingDefinition Optional(string section, string key, string meaning) =>
        Text(section, key, "", meaning) with
        {
            MayBeEmpty = true,
        };

    internal static SettingDefinition Flag(string section, string key, bool value, string meaning) =>
        new(section, key, SettingKind.Boolean, (_, _) => value, meaning);

    internal static SettingDefinition Choice(string section, string key, (string Text, object Value)[] choices, string meaning) =>
        new(section, key, SettingKind.Text, (_, _) => choices[0].Text, meaning) { Choices = choices };
}

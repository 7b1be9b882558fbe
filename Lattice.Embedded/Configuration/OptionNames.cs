using System.Text.RegularExpressions;

namespace Lattice.Silo.Configuration;

/// <summary>Translates messages about the configuration file, so that they name the options of <c>AddLattice</c>.</summary>
internal static partial class OptionNames
{
    /// <summary>Stands for the path of the configuration file in the settings of an embedded node.</summary>
    public const string Source = "AddLattice";

    /// <summary>Returns the name of the option for a setting.</summary>
    public static string Of(SettingDefinition setting) =>
        setting switch
        {
            { Name: "cluster.name" } => "ClusterName",
            { Name: "storage.data_dir" } => "DataDirectory",
            { Section: "cluster" or "node" } => SettingBinding.Pascal(setting.Key),
            _ => $"{SettingBinding.Pascal(setting.Section)}.{SettingBinding.Pascal(setting.Key)}",
        };

    /// <summary>Translates a message, unless the settings are from a file.</summary>
    public static string Translate(NodeSettings settings, string message) => settings.File == Source ? Translate(message) : message;

    /// <summary>Replaces the names of settings by those of options.</summary>
    public static string Translate(string message)
    {
        string text = Setting()
            .Replace(message, match =>
                SettingsSchema.Find(match.Groups["section"].Value, match.Groups["key"].Value) is { } found ? Of(found) : match.Value
            );
        text = Key()
            .Replace(text, match => SettingsSchema.All.FirstOrDefault(d => d.Key == match.Value) is { } found ? Of(found) : match.Value);
        return Peers().Replace(text, "Peers").Replace("the configuration file", Source, StringComparison.Ordinal);
    }

    // [cluster] name, or cluster.name.
    [GeneratedRegex(@"\[(?<section>[a-z]+)\] (?<key>[a-z_]+)|\b(?<section>[a-z]+)\.(?<key>[a-z_]+)\b", RegexOptions.None, 1000)]
    private static partial Regex Setting();

    // Only keys of several words are unambiguous in a text.
    [GeneratedRegex(@"\b[a-z]+(_[a-z]+)+\b", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Key();

    [GeneratedRegex(@"\[\[cluster\.peers\]\]|cluster\.peers(\.[a-z]+)?", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Peers();
}

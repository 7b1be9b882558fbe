using System.Globalization;
using System.Text;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

/// <summary>Generates the tables of <c>docs/configuration.md</c> from the schema of the settings.</summary>
internal static class ConfigurationPage
{
    // Nothing exists there, so the defaults do not depend on the machine.
    private const string Root = "/ROOT";

    public static string Generate(IEnumerable<SettingDefinition> settings)
    {
        var text = new StringBuilder();
        foreach (IGrouping<string, SettingDefinition> section in settings.GroupBy(s => s.Section))
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"\n### `[{section.Key}]`\n\n| key | default | values | meaning |\n| --- | --- | --- | --- |\n"
            );
            foreach (SettingDefinition setting in section)
            {
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"| `{setting.Key}` | {DefaultOf(setting)} | {ValuesOf(setting)} | "
                        + $"{setting.Meaning.Replace("|", "\\|", StringComparison.Ordinal)} |\n"
                );
            }
        }

        return text.ToString();
    }

    private static string DefaultOf(SettingDefinition setting) =>
        setting.Name == "performance.worker_threads"
            ? "number of cores"
            : $"`{AsOnLinux(SettingDefinition.Quote(setting.Default(1, new LatticePaths(Root))))}`";

    private static string AsOnLinux(string quoted) =>
        quoted.Replace(Root, "", StringComparison.Ordinal).Replace(@"\\", "/", StringComparison.Ordinal);

    private static string ValuesOf(SettingDefinition setting) =>
        setting.Kind switch
        {
            SettingKind.Integer => string.Create(CultureInfo.InvariantCulture, $"{setting.Min} to {setting.Max}"),
            SettingKind.Boolean => "`true`, `false`",
            SettingKind.Address => "`\"HOST:PORT\"`",
            _ when setting.Values.Count > 0 => string.Join(", ", setting.Values.Select(value => $"`{SettingDefinition.Quote(value)}`")),
            _ => "text",
        };
}

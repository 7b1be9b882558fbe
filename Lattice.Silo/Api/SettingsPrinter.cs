using System.Globalization;
using System.Text;
using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary>Prints the effective settings as a configuration file, without secrets.</summary>
public static class SettingsPrinter
{
    /// <summary>Returns the text of the configuration file.</summary>
    public static string Print(NodeSettings settings)
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"# Effective settings of node {settings.Node}, from {settings.File}");
        Dictionary<string, object> values = Values(settings);
        foreach (IGrouping<string, SettingDefinition> section in SettingsSchema.All.GroupBy(d => d.Section))
        {
            text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"[{section.Key}]");
            foreach (SettingDefinition definition in section)
            {
                // Used as a configuration file, the text must not switch automatic splits on.
                if (definition.Name == ServerSettings.SplitKey && settings.GivenSplitBytes is null)
                {
                    text.Append("# ");
                }

                text.AppendLine(CultureInfo.InvariantCulture, $"{definition.Key} = {SettingDefinition.Quote(values[definition.Name])}");
            }

            if (section.Key == "cluster")
            {
                foreach (PeerSettings peer in settings.Cluster.Peers)
                {
                    text.AppendLine()
                        .AppendLine("[[cluster.peers]]")
                        .AppendLine(CultureInfo.InvariantCulture, $"id = {peer.Id}")
                        .AppendLine(CultureInfo.InvariantCulture, $"address = {SettingDefinition.Quote(peer.Address)}")
                        .AppendLine(CultureInfo.InvariantCulture, $"gateway = {SettingDefinition.Quote(peer.Gateway)}");
                }
            }
        }

        return text.ToString();
    }

    private static Dictionary<string, object> Values(NodeSettings settings)
    {
        NodeSettings shown = settings with
        {
            Membership = settings.Membership with { Connection = ConnectionText.WithoutSecrets(settings.Membership) },
        };
        return SettingsSchema.All.ToDictionary(
            setting => setting.Name,
            setting => SettingBinding.ValueOf(setting, shown),
            StringComparer.Ordinal
        );
    }
}

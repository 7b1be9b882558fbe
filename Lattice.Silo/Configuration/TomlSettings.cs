using Lattice.Embedded.Configuration;
using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary>Finds the settings in a configuration file, and reports the tables and keys that do not exist.</summary>
internal static class TomlSettings
{
    public static GivenSettings Read(TomlDocument document, string path)
    {
        var given = new GivenSettings(path, SettingNames.OfFile);
        foreach ((int line, string message) in document.Mistakes)
        {
            given.Reject(line, name: "", message);
        }

        string[] tables = [.. SettingsSchema.All.Select(setting => setting.Section).Distinct()];
        foreach ((string section, int line) in document.Sections.Where(table => !tables.Contains(table.Section)))
        {
            given.Reject(line, $"[{section}]", $"no such table.{SpellingSuggestion.Ask(section, tables)}");
        }

        // Lines with syntax errors are reported already.
        foreach (TomlValue value in document.Values.Where(value => document.Mistakes.All(mistake => mistake.Line != value.Line)))
        {
            AddValue(given, value);
        }

        foreach (TomlElement element in document.Elements)
        {
            AddPeer(given, element);
        }

        if (given.Peers.Count == 0 && !given.Errors.Exists(e => e.Key.StartsWith(SettingsSchema.Peers, StringComparison.Ordinal)))
        {
            given.Reject(
                SettingsSchema.Peers,
                "no peers. List every node of the cluster, including this one, as [[cluster.peers]] with id and address."
            );
        }

        return given;
    }

    private static void AddValue(GivenSettings given, TomlValue value)
    {
        string name = $"{value.Section}.{value.Key}";
        string[] keys = [.. SettingsSchema.All.Where(setting => setting.Section == value.Section).Select(setting => setting.Key)];
        if (SettingsSchema.Find(value.Section, value.Key) is { } definition)
        {
            given.Add(definition, ToGiven(value));
        }
        else if (name == SettingsSchema.Peers)
        {
            given.Reject(
                value.Line,
                name,
                $"write each peer as a table of its own: a line [[{name}]], followed by its id and its address."
            );
        }
        else if (keys.Length > 0)
        {
            given.Reject(value.Line, name, DescribeUnknownKey(value.Key, keys));
        }
        else if (value.Section.Length == 0)
        {
            given.Reject(value.Line, value.Key, "keys must be in a table such as [cluster] or [storage].");
        }
    }

    private static void AddPeer(GivenSettings given, TomlElement element)
    {
        if (element.Section != SettingsSchema.Peers)
        {
            string suggestion = SpellingSuggestion.Ask(element.Section, [SettingsSchema.Peers]);
            given.Reject(element.Line, $"[[{element.Section}]]", $"no such array of tables.{suggestion}");
            return;
        }

        TomlValue[] unknown = [.. element.Values.Where(value => !SettingsSchema.PeerKeys.Contains(value.Key))];
        foreach (TomlValue value in unknown)
        {
            given.Reject(value.Line, $"{SettingsSchema.Peers}.{value.Key}", DescribeUnknownKey(value.Key, SettingsSchema.PeerKeys));
        }

        // A misspelled key would also count as missing.
        if (unknown.Length == 0)
        {
            given.AddPeer(Find("id"), Find("address"), Find("gateway"), element.Line);
        }

        GivenValue? Find(string key) => element.Values.Where(value => value.Key == key).Select(ToGiven).LastOrDefault();
    }

    private static GivenValue ToGiven(TomlValue value) => new(value.Value, value.Text, value.Line);

    /// <summary>Names the table that has this key, and a similar one among the keys that are allowed in its place.</summary>
    private static string DescribeUnknownKey(string key, IEnumerable<string> allowed)
    {
        string[] otherTables = [.. SettingsSchema.All.Where(d => d.Key == key).Select(d => $"[{d.Section}]")];
        string problem = otherTables.Length > 0 ? $"no such key here. It belongs in {string.Join(" or ", otherTables)}." : "no such key.";
        return problem + SpellingSuggestion.Ask(key, allowed);
    }
}

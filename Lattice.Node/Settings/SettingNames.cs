namespace Lattice.Node.Settings;

/// <summary>Names a setting in a message as the user has given it: as a key of the file, or as an option of <c>AddLattice</c>.</summary>
/// <remarks>Each method takes the name with its table, such as <c>storage.reserve_mb</c>.</remarks>
public sealed class SettingNames
{
    /// <summary>Stands for the path of the configuration file in settings that were given as options.</summary>
    public const string OptionsSource = "AddLattice";

    private SettingNames() { }

    public static SettingNames OfFile { get; } = new();

    public static SettingNames OfOptions { get; } = new();

    public bool AreOptions => this == OfOptions;

    public static SettingNames Of(NodeSettings settings) => settings.File == OptionsSource ? OfOptions : OfFile;

    /// <summary>In a file: <c>storage.reserve_mb</c>.</summary>
    public string Full(string name) => AreOptions ? OptionOf(name) : name;

    /// <summary>In a file: <c>reserve_mb</c>.</summary>
    public string Key(string name) => AreOptions ? OptionOf(name) : name.Split('.')[^1];

    /// <summary>In a file: <c>[storage] reserve_mb</c>.</summary>
    public string InTable(string name) => AreOptions ? OptionOf(name) : $"[{name.Split('.')[0]}] {Key(name)}";

    private static string OptionOf(string name) =>
        name.Split('.') switch
        {
            ["cluster", "peers", ..] => "Peers",
            ["cluster", "name"] => "ClusterName",
            ["storage", "data_dir"] => "DataDirectory",
            ["cluster" or "node", var key] => SettingBinding.Pascal(key),
            var parts => string.Join('.', parts.Select(SettingBinding.Pascal)),
        };
}

using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Lattice.Node.Settings;

/// <summary>
/// Moves values between the keys of the file and the properties of <see cref="NodeSettings"/>. The end of a key names its unit: the
/// property of <c>[storage] keep_changes_mb</c> is <c>Storage.KeepChangesBytes</c>, and that of <c>keep_changes_minutes</c> is the
/// <see cref="TimeSpan"/> <c>Storage.KeepChanges</c>.
/// </summary>
public static class SettingBinding
{
    private static readonly (string Suffix, TimeSpan Length)[] TimeUnits =
    [
        ("_ms", TimeSpan.FromMilliseconds(1)),
        ("_seconds", TimeSpan.FromSeconds(1)),
        ("_minutes", TimeSpan.FromMinutes(1)),
        ("_hours", TimeSpan.FromHours(1)),
    ];

    /// <summary>Creates settings with a value for each key. Other properties are not set.</summary>
    public static NodeSettings Bind(Func<SettingDefinition, object> valueOf)
    {
        var settings = (NodeSettings)RuntimeHelpers.GetUninitializedObject(typeof(NodeSettings));
        foreach (SettingDefinition setting in SettingsSchema.All)
        {
            string[] path = PathOf(setting).Split('.');
            object owner = path[..^1].Aggregate((object)settings, Section);
            PropertyInfo property = Find(owner, path[^1])!;
            property.SetValue(owner, FromFile(setting, valueOf(setting), property.PropertyType));
        }

        return settings;
    }

    /// <summary>Returns the value of a key as the file has it.</summary>
    public static object ValueOf(SettingDefinition setting, NodeSettings settings) =>
        Read(settings, PathOf(setting)) switch
        {
            var value when setting.Choices.FirstOrDefault(choice => choice.Value.Equals(value)).Text is { } text => text,
            _ when setting.Choices.Count > 0 && setting.Choices[0].Value is not string => setting.Choices[0].Text,
            TimeSpan time => time / UnitOf(setting).Length,
            long bytes when IsMebibytes(setting) => bytes >> 20,
            Uri address => address.OriginalString,
            var value => value ?? "",
        };

    /// <summary>Follows a path of properties; null if one is missing or null.</summary>
    public static object? Read(object root, string path) =>
        path.Split('.').Aggregate((object?)root, (owner, name) => owner is null ? null : Find(owner, name)?.GetValue(owner));

    /// <summary>Converts a key to the name of its property: <c>heartbeat_ms</c> to <c>HeartbeatMs</c>.</summary>
    public static string Pascal(string key) =>
        string.Concat(key.Split('_').Select(word => char.ToUpper(word[0], CultureInfo.InvariantCulture) + word[1..]));

    private static object? FromFile(SettingDefinition setting, object value, Type type) =>
        value switch
        {
            string text when setting.Choices.Count > 0 => setting.Choices.First(choice => choice.Text == text).Value,
            string text when type == typeof(Uri) => Uri.TryCreate(text, UriKind.Absolute, out Uri? address) ? address : null,
            long count when type == typeof(TimeSpan) => count * UnitOf(setting).Length,
            long count when IsMebibytes(setting) => count << 20,
            _ => Convert.ChangeType(value, type, CultureInfo.InvariantCulture),
        };

    private static string PathOf(SettingDefinition setting)
    {
        string name = setting.Key[..^(UnitOf(setting).Suffix?.Length ?? 0)].Replace("_mb", "_bytes", StringComparison.Ordinal);
        return setting.Property ?? $"{Pascal(setting.Section)}.{Pascal(name)}";
    }

    private static bool IsMebibytes(SettingDefinition setting) => setting.Key.Contains("_mb", StringComparison.Ordinal);

    private static (string? Suffix, TimeSpan Length) UnitOf(SettingDefinition setting) =>
        TimeUnits.FirstOrDefault(unit => setting.Key.EndsWith(unit.Suffix, StringComparison.Ordinal));

    private static object Section(object owner, string name)
    {
        PropertyInfo property = Find(owner, name)!;
        object section = property.GetValue(owner) ?? RuntimeHelpers.GetUninitializedObject(property.PropertyType);
        property.SetValue(owner, section);
        return section;
    }

    private static PropertyInfo? Find(object owner, string name) =>
        owner.GetType().GetProperty(name, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
}

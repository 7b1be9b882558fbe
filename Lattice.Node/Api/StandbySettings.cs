using Lattice.Archive.Targets;
using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[standby]</c></summary>
/// <param name="Source">The archive of the primary; empty: the node is never a standby.</param>
/// <param name="KeyFile">Empty: that archive is not encrypted.</param>
/// <param name="Delay">Time by which the standby stays behind.</param>
public sealed record StandbySettings(string Source, string KeyFile, TimeSpan Delay)
{
    public static StandbySettings Off { get; } = new("", "", TimeSpan.Zero);

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Optional(
                "standby",
                "source",
                "The [archive] target of the primary, the cluster whose standby this node belongs to. Only 'lattice start' runs a "
                    + "standby. Empty: the node is never one."
            ),
            Optional("standby", "key_file", "File with the encryption keys of that archive. Empty: it is not encrypted."),
            Integer(
                "standby",
                "delay_minutes",
                0,
                0,
                7 * 24 * 60,
                "Minutes by which the standby stays behind the primary, so that it can be promoted to a moment before a mistake."
            ),
        ];

    public bool IsOn => Source.Length > 0;

    public string[] Files => IsOn && KeyFile.Length > 0 ? [KeyFile] : [];

    public IEnumerable<string> MissingFiles() => KeyFiles.Missing("standby", Files);

    public string[] KeyErrors() => KeyFiles.Errors("standby", Files);

    public void Check(ArchiveSettings archive, Action<string, string> error)
    {
        if (IsOn && TargetAddress.MistakeIn(Source) is { } mistake)
        {
            error("standby.source", $"not valid; {mistake}");
        }

        if (Files.Length > 0 && archive is { Target.Length: > 0, KeyFile: "", LacksKeyForBucket: false })
        {
            error("archive.key_file", "missing; [standby] source is encrypted, and a promotion would archive its data in plain text");
        }
    }
}

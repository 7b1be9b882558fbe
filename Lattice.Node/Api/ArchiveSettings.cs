using Lattice.Archive.Targets;
using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[archive]</c></summary>
/// <param name="Target">A bucket or directory; empty: there is no archive.</param>
/// <param name="KeyFile">Empty: the archive is not encrypted.</param>
/// <param name="KeepDays">Days for which a moment stays restorable.</param>
/// <param name="Interval">Longest time for which entries are collected before they are written.</param>
/// <param name="MaxLogBytes">Size up to which the log keeps the entries that the target lacks.</param>
public sealed record ArchiveSettings(string Target, string KeyFile, int KeepDays, TimeSpan Interval, long MaxLogBytes)
{
    public static ArchiveSettings Off { get; } = new("", "", 14, TimeSpan.FromSeconds(5), 2L << 30);

    /// <summary>Whether a bucket may be the target without a key.</summary>
    public bool AllowUnencrypted { get; init; }

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Optional(
                "archive",
                "target",
                "Where the continuous archive stores all writes: \"s3://BUCKET/PREFIX\", \"azblob://ACCOUNT/CONTAINER/PREFIX\" or "
                    + "a directory that all nodes share. Must be the same on all nodes. Empty: no archive."
            ),
            Optional(
                "archive",
                "key_file",
                "File with the encryption keys of the archive and of backups, one key a line. The first key encrypts, and all keys "
                    + "decrypt. Empty: no encryption."
            ),
            Flag(
                "archive",
                "allow_unencrypted",
                false,
                "Allow a bucket as the target without key_file. Everyone who can read the bucket can then read all records."
            ),
            Integer("archive", "keep_days", Off.KeepDays, 1, 36_500, "Number of past days of which the archive can restore any moment."),
            Integer(
                "archive",
                "interval_seconds",
                (long)Off.Interval.TotalSeconds,
                1,
                60,
                "Seconds for which writes are collected before they are sent to the target."
            ),
            Integer(
                "archive",
                "max_log_mb",
                Off.MaxLogBytes >> 20,
                1,
                1_000_000,
                "While the target is slow or unreachable, the node's log keeps the writes that are not archived yet, up to this "
                    + "size in MiB. Beyond it they are dropped, and the archive gets a gap: a range of time that cannot be restored."
            ),
        ];

    public bool IsOn => Target.Length > 0;

    public string[] Files => IsOn && KeyFile.Length > 0 ? [KeyFile] : [];

    internal bool LacksKeyForBucket => TargetAddress.IsBucket(Target) && KeyFile.Length == 0 && !AllowUnencrypted;

    public IEnumerable<string> MissingFiles() => KeyFiles.Missing("archive", Files);

    public string[] KeyErrors() => KeyFiles.Errors("archive", Files);

    public void Check(SettingNames names, Action<string, string> error)
    {
        if (IsOn && TargetAddress.MistakeIn(Target) is { } mistake)
        {
            error("archive.target", $"not valid; {mistake}");
        }
        else if (LacksKeyForBucket)
        {
            error(
                "archive.key_file",
                "missing; everyone who can read the bucket could read all records. Write the output of 'openssl rand -base64 32' to a "
                    + $"file, and name it here on all nodes. Or set {names.Full("archive.allow_unencrypted")} to true."
            );
        }
    }
}

using System.CommandLine;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Cli.Output;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Archives;

/// <summary>The argument FILE of a command: a plain backup, an encrypted one, or one in a bucket. None is decrypted to a disk.</summary>
internal sealed class BackupLocation : IDisposable
{
    private readonly Shell _shell;
    private readonly ParseResult _parsed;
    private readonly string? _givenKeyFile;
    private readonly ISealedStore _store;
    private ArchiveKeys _keys = ArchiveKeys.None;
    private FileStream? _download;

    public BackupLocation(Shell shell, ParseResult parsed, string given, CancellationToken cancellation)
    {
        (_shell, _parsed) = (shell, parsed);
        _givenKeyFile = parsed.GetValue<string?>("--key-file");
        Address = TargetAddress.IsBucket(given) ? given : Path.GetFullPath(given);
        if (TargetAddress.MistakeIn(Address) is { } mistake)
        {
            throw new CommandFailedException(ExitCodes.Usage, $"A backup cannot be at this address: {mistake}");
        }

        if (!IsInBucket && Path.GetDirectoryName(Address) is null)
        {
            throw new CommandFailedException(ExitCodes.Usage, $"'{given}' is a device or the root of a volume. Give the name of a file.");
        }

        if (_givenKeyFile is [_, ..] && Path.GetFullPath(_givenKeyFile) == Address)
        {
            throw new CommandFailedException(ExitCodes.Usage, $"'{given}' is the key file. Give the backup a name of its own.");
        }

        _store = IsInBucket ? new SealedObjects(CommandTarget.Open(shell, Address), shell.Error, cancellation) : new SealedFile(Address);
    }

    public string Address { get; }

    /// <summary>The node whose key is the default; null: that of the configuration on this machine.</summary>
    public NodeSettings? Settings { get; init; }

    /// <summary>The keys of a new backup if the operator has made no choice; null otherwise.</summary>
    public ArchiveKeys? DefaultKeys { get; private set; }

    /// <summary>Whether the backup is encrypted, after <see cref="Prepare"/> or <see cref="Fetch"/>.</summary>
    public bool IsEncrypted => _keys.Current is not null;

    private bool IsInBucket => TargetAddress.IsBucket(Address);

    /// <summary>Whether a new backup consists of sealed parts.</summary>
    private bool IsSealed => IsInBucket || IsEncrypted;

    public static Option<string?> KeyFile(string description = "Keys of an encrypted backup. Default: [archive] key_file") =>
        new("--key-file") { Description = description, HelpName = "FILE" };

    public static Option<bool> Unencrypted() =>
        new("--unencrypted") { Description = "Write the backup without encryption, also if there is a key, or if it goes to a bucket" };

    /// <summary>Makes an existing backup readable.</summary>
    public BackupFile Fetch()
    {
        try
        {
            SealedBackup? backup = _store.Find();
            if (backup is null && IsInBucket)
            {
                throw new ArchiveException("There is no complete backup at this address.");
            }

            // Without this check, a forged plain backup could replace an encrypted one unnoticed.
            if (_givenKeyFile is not null && backup?.IsEncrypted != true && (IsInBucket || File.Exists(Address)))
            {
                throw new ArchiveException(
                    "It is not encrypted. If that is as expected, leave out --key-file. An archive then uses [archive] key_file."
                );
            }

            if (backup is null)
            {
                return BackupFile.At(Address);
            }

            _keys = backup.IsEncrypted ? LoadKeys() : ArchiveKeys.None;
            IEnumerable<byte[]> parts = IsInBucket ? Download(backup) : _store.Read(backup);
            return backup.AsFile(Address, parts, _keys);
        }
        catch (IOException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The backup {Address} cannot be used. {e.Message}", e);
        }
    }

    /// <summary>Checks key and address of a new backup, before the cluster does any work.</summary>
    /// <param name="isUnencrypted">Whether the operator has chosen a backup without encryption.</param>
    public void Prepare(bool isUnencrypted)
    {
        if (isUnencrypted && _givenKeyFile is not null)
        {
            throw new CommandFailedException(ExitCodes.Usage, "Give --key-file or --unencrypted, not both.");
        }

        _keys = isUnencrypted ? ArchiveKeys.None : LoadKeys();
        DefaultKeys = isUnencrypted || _givenKeyFile is [_, ..] ? null : _keys;
        if (IsInBucket && !IsEncrypted && !isUnencrypted)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                "No backup was made: there is no key, so everyone who can read the bucket could read all records. "
                    + "Give --key-file, set [archive] key_file, or choose --unencrypted."
            );
        }

        if (IsInBucket && _store.Find() is not null)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"No backup was made in {Address}. {SealedObjects.Taken}");
        }
    }

    /// <summary>Begins a new backup, after <see cref="Prepare"/>.</summary>
    public IBackupOutput CreateOutput() => IsSealed ? new SealedOutput(Address, _store, _keys) : new PartialFile(Address);

    public void Dispose()
    {
        _download?.Dispose();
        _store.Dispose();
    }

    // An empty --key-file, as from an unset variable of a script, does not switch the encryption off.
    private ArchiveKeys LoadKeys() =>
        ArchiveKeys.Load(
            _givenKeyFile is [_, ..] ? _givenKeyFile : Settings?.Archive.KeyFile ?? ArchiveArguments.ConfiguredKeyFile(_shell, _parsed)
        );

    /// <summary>
    /// Commands read a backup several times. The parts stay sealed, in a file that has no name and ends with the process.
    /// </summary>
    private IEnumerable<byte[]> Download(SealedBackup backup)
    {
        string path = Path.Combine(Path.GetTempPath(), $"lattice-backup-{Guid.NewGuid():N}");
        _download = PrivateFile.Open(path);
        File.Delete(path);
        var progress = new TransferProgress(_shell, "Reading the backup");
        foreach (byte[] part in _store.Read(backup))
        {
            bool isFirst = _download.Length == 0;
            SealedFile.WritePart(_download, part);
            if (isFirst)
            {
                // A wrong key shows before the rest is fetched.
                backup.Open(0, part, _keys);
            }

            progress.Report(_download.Length);
        }

        progress.Done();
        return SealedFile.ReadParts(_download, position: 0);
    }
}

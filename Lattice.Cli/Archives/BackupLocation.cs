using System.CommandLine;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Cli.Backup;
using Lattice.Cli.Output;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Archives;

/// <summary>
/// The argument FILE of a command: a plain backup, an encrypted one, or one in a bucket. Commands work on a plain file. For the other
/// two that is a temporary one, which only this user can read.
/// </summary>
internal sealed class BackupLocation : IDisposable
{
    private readonly Shell _shell;
    private readonly ParseResult _parsed;
    private readonly string? _givenKeyFile;
    private readonly ISealedStore _store;
    private readonly CancellationToken _cancellation;
    private ArchiveKeys _keys = ArchiveKeys.None;
    private DirectoryInfo? _scratch;

    public BackupLocation(Shell shell, ParseResult parsed, string given, CancellationToken cancellation)
    {
        (_shell, _parsed, _cancellation) = (shell, parsed, cancellation);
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

        _store = IsInBucket ? new SealedObjects(TargetAddress.Open(Address), cancellation) : new SealedFile(Address);
    }

    public string Address { get; }

    /// <summary>The node whose key is the default; null: that of the configuration on this machine.</summary>
    public NodeSettings? Settings { get; init; }

    /// <summary>The file that the command reads or writes, after <see cref="FetchAsync"/> or <see cref="PrepareAsync"/>.</summary>
    public string PlainFile => _scratch is null ? Address : Path.Combine(_scratch.FullName, "backup.tar.gz");

    private bool IsInBucket => TargetAddress.IsBucket(Address);

    public static Option<string?> KeyFile(string description = "Keys of an encrypted backup. Default: [archive] key_file") =>
        new("--key-file") { Description = description, HelpName = "FILE" };

    /// <summary>Makes an existing backup readable, and returns <see cref="PlainFile"/>.</summary>
    public async Task<string> FetchAsync()
    {
        try
        {
            SealedBackup? backup = await _store.FindAsync();
            if (backup is null && IsInBucket)
            {
                throw new ArchiveException("There is no complete backup at this address.");
            }

            // Without this check, a forged plain backup could replace an encrypted one unnoticed.
            if (_givenKeyFile is not null && backup?.IsEncrypted != true && (IsInBucket || File.Exists(Address)))
            {
                throw new ArchiveException("It is not encrypted. If that is as expected, leave out --key-file.");
            }

            if (backup is not null)
            {
                _keys = backup.IsEncrypted ? LoadKeys() : ArchiveKeys.None;
                _scratch = Directory.CreateTempSubdirectory("lattice-backup-");
                await using FileStream plain = PrivateFile.Open(PlainFile);
                await ReadAsync(backup, plain, "Reading the backup");
            }

            return PlainFile;
        }
        catch (IOException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The backup {Address} cannot be used. {e.Message}", e);
        }
    }

    /// <summary>Checks key and address of a new backup, before the cluster does any work.</summary>
    public async Task PrepareAsync()
    {
        if (!IsInBucket && _givenKeyFile is null)
        {
            return;
        }

        _keys = LoadKeys();
        if (IsInBucket && await _store.FindAsync() is not null)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"No backup was made in {Address}. {SealedObjects.Taken}");
        }

        if (_keys.Current is null)
        {
            await _shell.Error.WriteLineAsync("lattice: The backup is not encrypted. Give --key-file, or set [archive] key_file.");
        }

        _scratch = Directory.CreateTempSubdirectory("lattice-backup-");
    }

    /// <summary>Brings the written <see cref="PlainFile"/> to the address, and reads it back before it counts.</summary>
    public async Task StoreAsync()
    {
        if (_scratch is null)
        {
            return;
        }

        var backup = SealedBackup.New(isEncrypted: _keys.Current is not null);
        var progress = new TransferProgress(_shell, "Storing the backup");
        await using FileStream plain = File.OpenRead(PlainFile);
        await backup.WriteAsync(plain, _keys, (number, part) => Step(progress, number, () => _store.WriteAsync(backup, number, part)));
        progress.Done();
        await ReadAsync(backup, Stream.Null, "Checking the backup");
        await _store.CommitAsync(backup);
    }

    public void Dispose()
    {
        _scratch?.Delete(recursive: true);
        _store.Dispose();
    }

    private ArchiveKeys LoadKeys() =>
        ArchiveKeys.Load(_givenKeyFile ?? Settings?.Archive.KeyFile ?? ArchiveArguments.ConfiguredKeyFile(_shell, _parsed));

    private async Task ReadAsync(SealedBackup backup, Stream plain, string activity)
    {
        var progress = new TransferProgress(_shell, activity);
        await backup.ReadAsync(number => Step(progress, number, () => _store.ReadAsync(backup, number)), _keys, plain);
        progress.Done();
    }

    private T Step<T>(TransferProgress progress, long part, Func<T> work)
    {
        _cancellation.ThrowIfCancellationRequested();
        progress.Report(part * SealedBackup.PartBytes);
        return work();
    }
}

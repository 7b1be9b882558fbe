using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.Core.Disk;
using static Lattice.Cli.Configuration.HostCredentials;

namespace Lattice.Cli.Certificates;

/// <summary>
/// The folder of <c>lattice cert</c>. It has the authority, and a folder for each holder of a certificate: <c>hosts/HOST</c>,
/// <c>clients/NAME</c>, or <c>secret</c> for the pods of the chart. The files have the names that Kubernetes uses.
/// </summary>
internal sealed class SetupFolder(string root)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public string Root => root;

    public string Secret => Path.Combine(root, "secret");

    public IEnumerable<string> Hosts => FoldersIn("hosts");

    /// <summary>The folders that have a certificate.</summary>
    public IReadOnlyList<string> Holders =>
        [.. Hosts.Append(Secret).Concat(FoldersIn("clients")).Where(folder => File.Exists(Path.Combine(folder, CertificateFile)))];

    private string TrustedFile => Path.Combine(root, "authority", AuthorityFile);

    private string SigningKeyFile => Path.Combine(root, "authority", "ca.key");

    /// <summary>Writes a file that a node's service can read through its group after a copy. The folder keeps other users out.</summary>
    public static void Write(string path, string content) => WriteInStages([new NewFile(path, content)]);

    /// <summary>Fills a new folder, which gets its name only when it is complete.</summary>
    public static void CreateWhole(string path, Action<string> fill)
    {
        string draft = $"{path}.partial-{Environment.ProcessId}";
        string created = draft;
        try
        {
            CreateFolder(draft);
            fill(draft);
            Directory.Move(draft, path);
            created = path;
            DiskSync.SyncDirectory(ParentOf(path));
        }
        catch when (Directory.Exists(created))
        {
            Directory.Delete(created, recursive: true);
            throw;
        }
    }

    public static void CreateFolder(string path)
    {
        DiskSync.CreateDirectory(ParentOf(path));
        DiskSync.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);
    }

    /// <exception cref="CommandFailedException">The file is no certificate.</exception>
    public static X509Certificate2 ReadCertificate(string holder)
    {
        string path = Path.Combine(holder, CertificateFile);
        return Parse(path, () => X509Certificate2.CreateFromPem(File.ReadAllText(path)));
    }

    // Windows allows no colon in a file name.
    public string FolderOfHost(string host) => Path.Combine(root, "hosts", host.Replace(':', '-'));

    public string FolderOfClient(string name) => Path.Combine(root, "clients", name);

    /// <summary>Returns the authorities that nodes and clients trust: two during a rotation.</summary>
    /// <exception cref="CommandFailedException">This is no folder of <c>lattice cert init</c>.</exception>
    public X509Certificate2Collection ReadTrusted()
    {
        if (!File.Exists(TrustedFile) || !File.Exists(SigningKeyFile))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"'{root}' has no authority that this user can read. "
                    + "Give the folder that 'lattice cert init' has created. Nothing was written."
            );
        }

        var trusted = new X509Certificate2Collection();
        return Parse(TrustedFile, () =>
        {
            trusted.ImportFromPemFile(TrustedFile);
            return trusted;
        });
    }

    /// <summary>Returns the authority whose key the folder has.</summary>
    public Authority ReadAuthority()
    {
        X509Certificate2Collection trusted = ReadTrusted();
        return Parse(SigningKeyFile, () =>
        {
            using var key = ECDsa.Create();
            key.ImportFromPem(File.ReadAllText(SigningKeyFile));
            byte[] publicKey = key.ExportSubjectPublicKeyInfo();
            X509Certificate2 own = trusted.FirstOrDefault(authority =>
                authority.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(publicKey)
            ) ?? throw new CryptographicException($"it belongs to no certificate in {TrustedFile}");
            return new Authority(own.CopyWithPrivateKey(key));
        });
    }

    /// <summary>
    /// Sets the authority that signs, and gives all holders the trusted ones. The key comes last, so a crash leaves a valid pair.
    /// </summary>
    public void WriteAuthorities(Authority signing, IEnumerable<X509Certificate2> others)
    {
        string trusted = string.Concat(others.Prepend(signing.Certificate).Select(authority => authority.ExportCertificatePem() + '\n'));
        IEnumerable<NewFile> ofHolders = Holders.Select(holder => new NewFile(Path.Combine(holder, AuthorityFile), trusted));
        WriteInStages([.. ofHolders, new NewFile(TrustedFile, trusted)], [new NewFile(SigningKeyFile, signing.KeyPem, OwnerOnly)]);
    }

    public void WriteCertificate(string holder, IssuedCertificate issued) =>
        WriteInStages([
            new NewFile(Path.Combine(holder, AuthorityFile), File.ReadAllText(TrustedFile)),
            new NewFile(Path.Combine(holder, KeyFile), issued.Key),
            new NewFile(Path.Combine(holder, CertificateFile), issued.Certificate),
        ]);

    private static string ParentOf(string path) => Path.GetDirectoryName(Path.GetFullPath(path))!;

    private static T Parse<T>(string path, Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"{path} cannot be used: {e.Message.TrimEnd('.')}. Restore it from a copy of the folder. Nothing was written.",
                e
            );
        }
    }

    /// <summary>
    /// Replaces no file before all are on the disk, so that a full volume leaves no key beside the wrong certificate. The files of a stage
    /// are replaced only when those of the stage before it would survive a power failure.
    /// </summary>
    private static void WriteInStages(params NewFile[][] stages)
    {
        NewFile[] files = [.. stages.SelectMany(stage => stage)];
        Array.ForEach(files, file => CreateFolder(ParentOf(file.Path)));
        try
        {
            Array.ForEach(files, WriteDraft);
            Array.ForEach(stages, ReplaceWithDrafts);
        }
        finally
        {
            Array.ForEach(files, file => File.Delete(file.Draft));
        }
    }

    private static void ReplaceWithDrafts(NewFile[] files)
    {
        Array.ForEach(files, file => File.Move(file.Draft, file.Path, overwrite: true));
        foreach (string folder in files.Select(file => ParentOf(file.Path)).Distinct(StringComparer.Ordinal))
        {
            DiskSync.SyncDirectory(folder);
        }
    }

    private static void WriteDraft(NewFile file)
    {
        using var draft = new FileStream(file.Draft, FileMode.Create, FileAccess.Write);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(draft.SafeFileHandle, file.Mode);
        }

        draft.Write(System.Text.Encoding.UTF8.GetBytes(file.Content));
        DiskSync.SyncFile(draft);
    }

    private IEnumerable<string> FoldersIn(string name)
    {
        string parent = Path.Combine(root, name);
        return Directory.Exists(parent) ? Directory.GetDirectories(parent).Order(StringComparer.Ordinal) : [];
    }

    private sealed record NewFile(string Path, string Content, UnixFileMode Mode = OwnerOnly | UnixFileMode.GroupRead)
    {
        public string Draft => Path + ".partial";
    }
}

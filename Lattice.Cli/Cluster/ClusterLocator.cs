using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>
/// Finds the cluster for a command. Uses the first of: <c>--endpoints</c>, <c>--config</c>, <c>LATTICE_ENDPOINTS</c>,
/// <c>LATTICE_CONFIG</c>, the files below <c>LATTICE_ROOT</c>, and the only cluster of this machine: in <c>/etc/lattice</c>, or a running
/// <c>lattice dev</c>.
/// </summary>
internal sealed class ClusterLocator(LatticePaths paths, string? configVariable, DevRegistry dev, string? tokenFile = null)
{
    private static readonly SecuritySettings NoSecurity = new("", "", "", null, HttpSecurity.Plain);

    /// <summary>Environment variable with the path of a configuration file.</summary>
    public const string ConfigVariable = "LATTICE_CONFIG";

    /// <summary>Creates the locator of this process.</summary>
    public static ClusterLocator Of(Shell shell) =>
        new(shell.Paths, Environment.GetEnvironmentVariable(ConfigVariable), DevRegistry.OfUser(), shell.TokenFile)
        {
            IsRootNamed = shell.Paths.Root != "/",
            Endpoints = shell.Endpoints,
            EndpointsVariable = Environment.GetEnvironmentVariable(EndpointList.Variable),
            TlsVariables = ClientCertificate.FromEnvironment(),
        };

    /// <summary>Whether <c>LATTICE_ROOT</c> has chosen the configuration folder.</summary>
    public bool IsRootNamed { get; init; }

    /// <summary>Value of <c>--endpoints</c>; null if it is absent.</summary>
    public string? Endpoints { get; init; }

    /// <summary>Value of <c>LATTICE_ENDPOINTS</c>; null or empty if it is not set.</summary>
    public string? EndpointsVariable { get; init; }

    /// <summary>The files that <c>LATTICE_TLS_CA</c> and the variables beside it name; null if none is set.</summary>
    public TlsSettings? TlsVariables { get; init; }

    /// <summary>Finds the cluster.</summary>
    /// <param name="config">Value of <c>--config</c>, or null.</param>
    /// <exception cref="CommandFailedException">There is no configuration, or it has mistakes.</exception>
    public ClusterLocation Locate(string? config)
    {
        if (Endpoints is { Length: > 0 } given)
        {
            return At(EndpointList.Parse(given, "--endpoints"), "--endpoints", config);
        }

        if (config is null && EndpointsVariable is { Length: > 0 } variable)
        {
            return At(EndpointList.Parse(variable, EndpointList.Variable), EndpointList.Variable, config);
        }

        (string file, LatticePaths from) = FindFile(config);
        NodeSettings settings = Load(file, from);
        return new ClusterLocation(
            settings.Cluster.Name,
            [.. settings.Cluster.Peers.OrderBy(p => p.Id).Select(p => new MemberLocation(p.Id, p.Address, p.Gateway))],
            file
        )
        {
            MayBeStandby = settings.Standby.IsOn,
            Token = OperatorToken.Find(tokenFile, settings.Security),
            Tls = ChooseTls(settings.Security.Tls, isNamed: (config ?? configVariable) is { Length: > 0 }),
        };
    }

    /// <summary>Whether <see cref="Locate"/> finds the cluster by its addresses, and not by a configuration file.</summary>
    public bool UsesEndpoints(string? config) => Endpoints is { Length: > 0 } || (config is null && EndpointsVariable is { Length: > 0 });

    /// <summary>Returns the configuration file for <see cref="Locate"/>, and the folders that belong to it.</summary>
    public (string File, LatticePaths Paths) FindFile(string? config)
    {
        if (config is { Length: > 0 })
        {
            return (Existing(config, "--config"), paths);
        }

        if (configVariable is { Length: > 0 })
        {
            return (Existing(configVariable, ConfigVariable), paths);
        }

        (string File, LatticePaths Paths)[] configured = ClusterIn(paths);
        (string File, LatticePaths Paths)[] found =
            IsRootNamed && configured.Length > 0 ? configured : [.. configured.Union(RunningDevClusters())];
        if (found.Length > 0)
        {
            return found is [var only] ? only : throw SeveralClusters(found.Select(cluster => cluster.File));
        }

        throw new CommandFailedException(
            ExitCodes.Unavailable,
            $"No cluster is configured: --config and {ConfigVariable} are not set, {paths.ConfigurationDirectory} has "
                + "no configuration file, and no 'lattice dev' is running. Give the address of a node with --endpoints HOST:PORT, "
                + "or its configuration with --config FILE, or start a local cluster with 'lattice dev'."
        );
    }

    /// <summary>Returns the file of a node in the configuration folder, for a command that works on the node's data.</summary>
    /// <exception cref="CommandFailedException">The operator may mean the node of another cluster.</exception>
    public string FindFileOf(int node)
    {
        string file = paths.ConfigurationOf(node);
        string[] others =
            configVariable is { Length: > 0 } ? [configVariable]
            : IsRootNamed ? []
            : [.. RunningDevClusters().Select(c => c.File)];
        string[] files = [file, .. others];
        return files.Length > 1 && ConfiguredCluster.Group(files, paths).Count > 1 ? throw SeveralClusters(files) : file;
    }

    /// <summary>Whether a command without options finds the cluster in a folder.</summary>
    public bool FindsOnly(string root)
    {
        try
        {
            return Endpoints is not { Length: > 0 }
                && EndpointsVariable is not { Length: > 0 }
                && FindFile(config: null).Paths.Root == root;
        }
        catch (CommandFailedException)
        {
            return false;
        }
    }

    private static CommandFailedException SeveralClusters(IEnumerable<string> files) =>
        new(
            ExitCodes.Usage,
            "This command could mean several clusters. Nothing was done. Repeat it with one of:"
                + string.Concat(files.Select(file => $"\n  --config {file}"))
        );

    private IEnumerable<(string File, LatticePaths Paths)> RunningDevClusters() =>
        dev.ListRoots().Select(root => new LatticePaths(root)).SelectMany(ClusterIn);

    private static (string File, LatticePaths Paths)[] ClusterIn(LatticePaths root) => FileIn(root) is { } file ? [(file, root)] : [];

    /// <summary>
    /// Returns a cluster at the given addresses. Name, token and certificate come only from an explicitly given configuration:
    /// other files on this machine may belong to another cluster.
    /// </summary>
    private ClusterLocation At(IReadOnlyList<string> endpoints, string source, string? config)
    {
        NodeSettings? settings = (config ?? configVariable) is { Length: > 0 } ? Load(FindFile(config).File, paths) : null;
        return new ClusterLocation(
            settings?.Cluster.Name ?? "",
            [.. endpoints.Select(address => new MemberLocation(0, address, address))],
            source
        )
        {
            Token = OperatorToken.Find(tokenFile, settings?.Security ?? NoSecurity),
            Tls = ChooseTls(settings?.Security.Tls, isNamed: true),
        };
    }

    /// <summary>A certificate in the environment comes first. It is not meant for a cluster that was only found on this machine.</summary>
    private TlsSettings? ChooseTls(TlsSettings? configured, bool isNamed)
    {
        if (!isNamed)
        {
            return configured;
        }

        bool hasOwnCertificate = TlsVariables is { CertificateFile.Length: > 0 };
        return hasOwnCertificate ? TlsVariables : configured ?? TlsVariables;
    }

    private static NodeSettings Load(string file, LatticePaths from)
    {
        SettingsResult loaded = SettingsFile.Load(file, node: null, from);
        return loaded.Settings
            ?? throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"The configuration '{file}' has mistakes, so the cluster's addresses are unknown. "
                    + $"Correct them:\n{string.Join('\n', loaded.Errors)}"
            );
    }

    private static string Existing(string file, string givenBy) =>
        File.Exists(file)
            ? file
            : throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"The configuration '{file}' given by {givenBy} does not exist. Give the path of a node's configuration file; "
                    + "'lattice config generate N PATH' creates one."
            );

    /// <summary>Returns the first configuration file in the folder. All files must belong to one cluster.</summary>
    /// <exception cref="CommandFailedException">The files belong to several clusters.</exception>
    private static string? FileIn(LatticePaths paths)
    {
        string folder = paths.ConfigurationDirectory;
        if (!Directory.Exists(folder))
        {
            return null;
        }

        string[] files;
        try
        {
            files = Directory.GetFiles(folder, "*.toml");
        }
        catch (UnauthorizedAccessException e)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"This user ({Environment.UserName}) has no permission to read {folder}, so the cluster's addresses are unknown. "
                    + $"Use sudo, or add the user to the group that may read it (usermod -aG lattice {Environment.UserName}, "
                    + "then log in again).",
                e
            );
        }

        Array.Sort(files, StringComparer.Ordinal);
        string? first = files.FirstOrDefault(f => Path.GetFileName(f).StartsWith("node", StringComparison.Ordinal))
            ?? files.FirstOrDefault();
        return files.Length > 1 && ConfiguredCluster.Group(files, paths) is [_, _, ..] clusters
            ? throw new CommandFailedException(
                ExitCodes.Usage,
                $"{folder} has the configurations of {clusters.Count} clusters: {string.Join("; ", clusters)}. "
                    + "Nothing was done. Choose one: give a file with --config FILE or "
                    + $"{ConfigVariable}, or the address of a node with --endpoints HOST:PORT."
            )
            : first;
    }
}

using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>
/// Chooses where token commands work: in the cluster or in a tokens file on this machine. The file is used if it is given with
/// <c>--tokens-file</c> or the cluster cannot be used: it is stopped, or has no token for the operator
/// yet.
/// </summary>
internal sealed class TokenTarget
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    // A node without a majority reports this after some seconds. A shorter timeout would treat it as hung.
    private static readonly TimeSpan Attempt = TimeSpan.FromSeconds(10);

    private readonly Shell _shell;
    private readonly string? _config;
    private readonly TokenFile? _file;
    private readonly bool _isFileNamed;

    private TokenTarget(Shell shell, string? config, TokenFile? file, bool isFileNamed) =>
        (_shell, _config, _file, _isFileNamed) = (shell, config, file, isFileNamed);

    /// <summary>Why the file is used instead of the cluster, as a sentence. Empty if the file was given explicitly.</summary>
    public string FileReason { get; private set; } = "";

    /// <summary>Whether the command changes existing tokens. Their secrets may be in the cluster, which a file does not reach.</summary>
    public bool ChangesTokens { get; private init; }

    /// <summary>The tokens file, if the cluster is not used.</summary>
    public TokenFile File => _file!;

    /// <summary>The tokens file of this host; null if it has none.</summary>
    public TokenFile? LocalFile => _file;

    /// <summary>Determines the configuration and the tokens file.</summary>
    /// <param name="shell">The environment of the command.</param>
    /// <param name="config">Value of <c>--config</c>; null if it is absent.</param>
    /// <param name="tokensFile">Value of <c>--tokens-file</c>; null if it is absent.</param>
    /// <exception cref="CommandFailedException">There is no usable configuration.</exception>
    public static TokenTarget Find(Shell shell, string? config, string? tokensFile) =>
        tokensFile is { Length: > 0 }
            ? new TokenTarget(shell, config, new TokenFile(tokensFile), isFileNamed: true)
            : new TokenTarget(shell, config, FileOf(shell, config), isFileNamed: false);

    /// <summary>Like <see cref="Find"/>, for a command that changes existing tokens.</summary>
    public static TokenTarget FindForChange(Shell shell, string? config, string? tokensFile)
    {
        TokenTarget found = Find(shell, config, tokensFile);
        return new TokenTarget(shell, config, found._file, found._isFileNamed) { ChangesTokens = true };
    }

    /// <summary>Sends a request to the cluster.</summary>
    /// <returns>The reply; null if the tokens file must be used instead.</returns>
    /// <exception cref="CommandFailedException">The cluster refused or failed, or there is no tokens file to use instead.</exception>
    public async Task<TokenReply?> AskAsync(Func<LatticeAdminClient, Task<TokenReply>> ask, CancellationToken cancellation)
    {
        if (_isFileNamed)
        {
            return null;
        }

        ClusterLocation location;
        try
        {
            location = ClusterLocator.Of(_shell).Locate(_config);
        }
        catch (CommandFailedException e) when (_file is not null && e.ExitCode == ExitCodes.NotPermitted)
        {
            return UseFile("this machine has no operator's token, or this user has no permission to read it");
        }

        // A certificate may stand for a token.
        if (string.IsNullOrEmpty(location.Token) && location.Tls is not { CertificateFile.Length: > 0 })
        {
            return UseFile("this machine has no token");
        }

        if (await GatewayProbe.AllRefuseAsync(location, cancellation))
        {
            return UseFile("no node runs");
        }

        try
        {
            return await AskAsync(location, ask, cancellation);
        }
        catch (LatticeAccessException e) when (_file is not null && ChangesTokens)
        {
            throw new CommandFailedException(
                ExitCodes.NotPermitted,
                $"{e.Message} To change only the secrets that this host's file has, use --tokens-file {_file.Path}.",
                e
            );
        }
        catch (LatticeAccessException e) when (_file is not null)
        {
            return UseFile(e.Refusal is null ? "the TLS handshake with it failed" : "it rejects this command's token");
        }
    }

    private async Task<TokenReply?> AskAsync(
        ClusterLocation location,
        Func<LatticeAdminClient, Task<TokenReply>> ask,
        CancellationToken cancellation
    )
    {
        ClusterConnection connection;
        try
        {
            connection = await ClusterConnection.OpenAsync(location, Timeout, cancellation, Attempt);
        }
        catch (CommandFailedException e) when (_file is not null && e.ExitCode == ExitCodes.Unavailable)
        {
            return UseFile("no node answers");
        }

        await using (connection)
        {
            try
            {
                TokenReply reply = await ask(connection.Administration);
                return reply.Outcome == TokenOutcome.NotSupported ? UseFile(reply.Message) : reply;
            }
            catch (LatticeAdminException e) when (e.Outcome == TokenOutcome.NotSupported)
            {
                return UseFile(e.Message);
            }
            catch (LatticeAdminException e) when (e.Outcome == TokenOutcome.Unavailable)
            {
                throw new CommandFailedException(
                    ExitCodes.Unavailable,
                    $"{e.Message} To change the tokens file of one host in the meantime, use --tokens-file {_file?.Path ?? "FILE"}.",
                    e
                );
            }
        }
    }

    private TokenReply? UseFile(string why)
    {
        FileReason = $"The tokens in the cluster were not used: {why}.";
        if (_file is null)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"{FileReason} Run the command on a node's host, which has the tokens file, or give the file with "
                    + "--tokens-file FILE. Nothing was changed."
            );
        }

        return null;
    }

    /// <summary>The configuration on an operator's own machine may have only the peers.</summary>
    private static bool HasCredentials(Shell shell, SecuritySettings security) =>
        OperatorToken.Find(shell.TokenFile, security) is not null || ClientCertificate.FromEnvironment() is { CertificateFile.Length: > 0 };

    private static TokenFile? FileOf(Shell shell, string? config)
    {
        ClusterLocator locator = ClusterLocator.Of(shell);

        // This machine's file may be that of another cluster than the one at these addresses.
        if (locator.UsesEndpoints(config))
        {
            return null;
        }

        (string path, LatticePaths paths) = locator.FindFile(config);
        SettingsResult loaded = SettingsFile.Load(path, node: null, paths);
        return loaded.Settings is not { } settings
                ? throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"The configuration '{path}' has mistakes, so the tokens file is unknown. Nothing was changed. "
                        + $"Correct them:\n{string.Join('\n', loaded.Errors)}"
                )
            : settings.Security.TokensFile is { Length: > 0 } file ? new TokenFile(file)
            : HasCredentials(shell, settings.Security) ? null
            : throw new CommandFailedException(
                ExitCodes.Negative,
                $"The configuration '{path}' has no tokens file, and this command has no token. Nothing was changed. "
                    + $"If the cluster uses tokens, pass the operator's with {OperatorToken.Variable} or --token-file. To switch them on, "
                    + "set tokens_file and cluster_secret_file in [security] of all nodes, for example tokens_file = "
                    + $"{SettingDefinition.Quote(Path.Combine(paths.ConfigurationDirectory, "tokens.json"))}, and restart them."
            );
    }
}

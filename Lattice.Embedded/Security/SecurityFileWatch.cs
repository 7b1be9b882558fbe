using Lattice.Core.Threading;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Security;

/// <summary>
/// Checks the files of <c>[security]</c> while the node runs. It goes on with what it has loaded, so a damaged file would otherwise show
/// only at its next start.
/// </summary>
internal sealed class SecurityFileWatch(
    NodeSettings settings,
    TimeProvider clock,
    BackgroundTimeProvider time,
    ILogger<SecurityFileWatch> logger,
    TlsFiles? tls = null,
    TokenStore? tokens = null,
    ClusterSecret? secret = null
) : PeriodicService(Interval, time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private bool _hasNamedHost;
    private volatile string[] _problems = [];
    private volatile string[] _warnings = [];

    /// <inheritdoc cref="INodeCredentials.Problems"/>
    public IReadOnlyList<string> Problems => _problems;

    /// <inheritdoc cref="INodeCredentials.Warnings"/>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        string?[] problems = [tls?.CheckFiles(), tokens?.CheckFile(), secret?.CheckFile(settings.Security.ClusterSecretFile)];
        _problems =
        [
            .. problems.OfType<string>().Select(problem => $"Node {settings.Node} goes on with the former content of a file. {problem}"),
        ];
        _warnings = [.. FindWarnings()];
        return Task.CompletedTask;
    }

    private IEnumerable<string> FindWarnings()
    {
        if (IsOperatorTokenUnusable())
        {
            yield return DescribeOperatorToken();
        }

        foreach (string name in tokens?.FindOutdatedAdministrators(clock.GetUtcNow()) ?? [])
        {
            yield return DescribeOutdated(name);
        }

        // Nodes check no names, so certificates need not have any. But clients may rely on one that was there.
        string host = HostPort.Parse(settings.Self.Address).Host;
        bool namesHost =
            Uri.CheckHostName(host) != UriHostNameType.Unknown && tls?.Current.Own?.TargetCertificate.MatchesHostname(host) == true;
        _hasNamedHost |= namesHost;
        if (_hasNamedHost && !namesHost)
        {
            yield return $"The renewed certificate of node {settings.Node} does not name its host {host}, as the former one did. "
                + "Browsers and etcd's clients that use this name reject it. Check that it is the file of this host.";
        }
    }

    private string DescribeOutdated(string name) =>
        $"{settings.Security.TokensFile} on node {settings.Node} has a former secret of '{name}', which the node would accept again if it "
        + "lost its data. Copy the file from a host on which 'lattice token' has changed it too, or run that command on a host.";

    private string DescribeOperatorToken() =>
        $"{settings.Security.OperatorTokenFile} on node {settings.Node} has no valid token, so commands on its host are rejected. "
        + "Write the operator's token to it.";

    private bool IsOperatorTokenUnusable()
    {
        if (tokens is null || settings.Security.OperatorTokenFile.Length == 0)
        {
            return false;
        }

        try
        {
            string token = BoundedInput.ReadText(settings.Security.OperatorTokenFile).Trim();
            return tokens.Find(token) is not { } known || known.RefusalAt(clock.GetUtcNow()) is not null;
        }
        catch (UnauthorizedAccessException)
        {
            // The file may be readable for operators alone.
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }
}

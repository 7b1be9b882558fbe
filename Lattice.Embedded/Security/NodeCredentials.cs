using System.Diagnostics.Metrics;
using Lattice.Core.Telemetry;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Protocol.Tls;

namespace Lattice.Embedded.Security;

/// <summary>Certificates and tokens of this node, for its status and metrics. Any thread.</summary>
internal sealed class NodeCredentials : INodeCredentials, IDisposable
{
    // Limits the size of a status message.
    private const int MaxInStatus = 10;

    private readonly TlsFiles? _tls;
    private readonly TokenStore? _tokens;
    private readonly SecurityFileWatch _files;
    private readonly NodeInfo _node;
    private readonly TimeProvider _time;
    private readonly Meter _meter = new(LatticeMeter.Name);

    public NodeCredentials(SecurityFileWatch files, NodeInfo node, TimeProvider time, TlsFiles? tls = null, TokenStore? tokens = null)
    {
        (_tls, _tokens, _files, _node, _time) = (tls, tokens, files, node, time);
        if (tls is not null || tokens is not null)
        {
            _meter.CreateObservableGauge(
                "lattice_credential_expiry_timestamp_seconds",
                Ends,
                "s",
                "Unix time at which the first certificate, authority or valid token expires. Absent without TLS and tokens."
            );
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<ExpiringCredential> Expiring => [.. CredentialExpiry.Soon(All(), _time.GetUtcNow()).Take(MaxInStatus)];

    /// <inheritdoc/>
    public IReadOnlyCollection<TokenRecord>? Tokens => _tokens?.Current;

    /// <inheritdoc/>
    public IReadOnlyList<string> Problems => _files.Problems;

    /// <inheritdoc/>
    public IReadOnlyList<string> Warnings =>
        _node.Settings.Security.IsInsecure ? [Protection.InsecureNotice, .. _files.Warnings] : _files.Warnings;

    /// <inheritdoc/>
    public string TokensFingerprint => _tokens?.FingerprintIn(_node.ClusterName) ?? "";

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    private IEnumerable<ExpiringCredential> All() =>
        CredentialExpiry.OfCertificates(_tls?.Current).Concat(CredentialExpiry.OfTokens(_tokens?.Current ?? [], _time.GetUtcNow()));

    private IEnumerable<Measurement<long>> Ends() =>
        All()
            .GroupBy(c => c.Kind)
            .Select(kind => new Measurement<long>(
                kind.Min(c => c.ExpiresAt).ToUnixTimeSeconds(),
                KeyValuePair.Create<string, object?>("kind", kind.Key)
            ));
}

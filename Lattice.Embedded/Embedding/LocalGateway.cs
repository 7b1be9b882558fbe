using System.Net;
using Lattice.Client;
using Lattice.Embedded.Configuration;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Options;

namespace Lattice.Embedded.Embedding;

/// <summary>Connects the application's <see cref="LatticeClient"/> to the node in the same process, unless it has other gateways.</summary>
internal sealed class LocalGateway(NodeSettings settings) : IPostConfigureOptions<LatticeClientOptions>
{
    /// <inheritdoc/>
    public void PostConfigure(string? name, LatticeClientOptions options)
    {
        // Clients with a name are for other clusters.
        if (options.Gateways.Count > 0 || name != Options.DefaultName)
        {
            return;
        }

        (string host, int port) = HostPort.Parse(settings.Self.Gateway);
        bool isAny = IPAddress.TryParse(host, out IPAddress? ip) && SettingsRules.IsUnspecified(ip);
        options.Gateways.Add(isAny ? HostPort.Format(IPAddress.Loopback.ToString(), port) : settings.Self.Gateway);
        options.ClusterName = settings.Cluster.Name;
        if (settings.Security.Tls is { } tls)
        {
            options.Tls ??= new LatticeTls(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile);
        }
    }
}

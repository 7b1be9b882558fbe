using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Lattice.Etcd.Hosting;

/// <summary>How a host accepts the connections of etcd's clients.</summary>
public interface IEtcdPort
{
    /// <summary>Creates the transport that accepts connections.</summary>
    IConnectionListenerFactory CreateTransport(IServiceProvider webServer);

    /// <summary>Adds limits and TLS to connections.</summary>
    void Guard(IConnectionBuilder connections);

    /// <summary>Answers a request that the host refuses, and passes the others on.</summary>
    Task AdmitAsync(HttpContext request, RequestDelegate route);

    /// <inheritdoc cref="IEtcdAdministration.CertificateOf"/>
    string? CertificateOf(IFeatureCollection connection);

    /// <inheritdoc cref="IEtcdAdministration.TryClaim"/>
    bool TryClaim(IFeatureCollection connection, string owner);
}

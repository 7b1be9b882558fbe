using Lattice.Node.Admission;
using Microsoft.AspNetCore.Http.Features;

namespace Lattice.Embedded.Security;

/// <summary>Feature of a connection whose client has presented a valid certificate.</summary>
/// <param name="Name">Common name of the certificate.</param>
internal sealed record CertificateName(string Name)
{
    /// <summary>Identifies the client of a connection, or of an HTTP request on it.</summary>
    public static ClientIdentity Identify(string? token, IFeatureCollection connection, object? address) =>
        new(token, connection.Get<CertificateName>()?.Name, address?.ToString() ?? "an unknown address");
}

using Microsoft.AspNetCore.Http.Features;

namespace Lattice.Silo.Security;

/// <summary>What a client has presented.</summary>
/// <param name="Token">Its token; null: none.</param>
/// <param name="Certificate">Common name of its verified certificate; null: none. It counts only without a token.</param>
/// <param name="Address">Its address, for the log.</param>
internal sealed record ClientIdentity(string? Token, string? Certificate, string Address)
{
    /// <summary>Identifies the client of a connection, or of an HTTP request on it.</summary>
    public static ClientIdentity Of(string? token, IFeatureCollection connection, object? address) =>
        new(token, connection.Get<CertificateName>()?.Name, address?.ToString() ?? "an unknown address");

    // The generated text would contain the token.
    public override string ToString() => Address;
}

/// <summary>Feature of a connection whose client has presented a valid certificate.</summary>
/// <param name="Name">Common name of the certificate.</param>
internal sealed record CertificateName(string Name);

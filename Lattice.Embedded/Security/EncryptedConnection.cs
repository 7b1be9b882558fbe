namespace Lattice.Embedded.Security;

/// <summary>Feature of an incoming connection that uses TLS.</summary>
internal sealed class EncryptedConnection
{
    private EncryptedConnection() { }

    public static EncryptedConnection Mark { get; } = new();
}

using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>Finds the TLS files of commands that run without a node's configuration.</summary>
internal static class ClientCertificate
{
    public const string AuthorityVariable = "LATTICE_TLS_CA";
    public const string CertificateVariable = "LATTICE_TLS_CERT";
    public const string KeyVariable = "LATTICE_TLS_KEY";

    /// <summary>Returns null if no variable is set. With the authority alone, the command has no certificate.</summary>
    /// <exception cref="CommandFailedException">The variables are incomplete.</exception>
    public static TlsSettings? FromEnvironment()
    {
        var files = new TlsSettings(Read(CertificateVariable), Read(KeyVariable), Read(AuthorityVariable));
        return files switch
        {
            ("", "", "") => null,
            ("", "", _) or (not "", not "", not "") => files,
            _ => throw new CommandFailedException(
                ExitCodes.Usage,
                $"A client certificate needs all three of {CertificateVariable}, {KeyVariable} and {AuthorityVariable}, each with the "
                    + "path of a PEM file. The cluster was not contacted."
            ),
        };
    }

    private static string Read(string variable) => Environment.GetEnvironmentVariable(variable) ?? "";
}

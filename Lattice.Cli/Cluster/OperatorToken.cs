using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>
/// Finds the access token for commands. Uses the first of: <c>--token-file</c>, <c>LATTICE_TOKEN</c> and the file in the
/// configuration.
/// </summary>
internal static class OperatorToken
{
    /// <summary>Environment variable with an access token.</summary>
    public const string Variable = "LATTICE_TOKEN";

    /// <summary>Returns the token; null if there is none.</summary>
    /// <param name="file">Value of <c>--token-file</c>; null if it is absent.</param>
    /// <param name="security">The security settings of the configuration.</param>
    /// <exception cref="CommandFailedException">The file cannot be read.</exception>
    public static string? Find(string? file, SecuritySettings security) =>
        file is { Length: > 0 } ? Read(file, "--token-file")
        : Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } given ? given.Trim()
        : security.OperatorTokenFile.Length > 0 ? Read(security.OperatorTokenFile, "[security] operator_token_file")
        : null;

    private static string Read(string file, string givenBy)
    {
        try
        {
            return BoundedInput.ReadText(file).Trim();
        }
        catch (InputFileException e)
        {
            string message = $"The token file '{file}' given by {givenBy} cannot be used: {e.Message} The cluster was not contacted.";
            throw new CommandFailedException(ExitCodes.NotPermitted, message, e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string why = e is FileNotFoundException or DirectoryNotFoundException ? "does not exist" : "is not readable for this user";
            throw new CommandFailedException(
                ExitCodes.NotPermitted,
                $"The token file '{file}' given by {givenBy} {why}, so the cluster was not contacted. "
                    + $"Run the command as a user with permission to read it, use another file with --token-file, or set {Variable}.",
                e
            );
        }
    }
}

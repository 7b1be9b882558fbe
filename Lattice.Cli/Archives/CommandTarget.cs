using Lattice.Archive.Targets;

namespace Lattice.Cli.Archives;

/// <summary>
/// Opens a target for a command. In a shell, it lacks the variables that systemd gives the nodes, so it reads their file.
/// </summary>
internal static class CommandTarget
{
    // If the shell has one of these, it has credentials of its own. Those of the nodes must not be mixed in.
    private static readonly string[] OwnCredentials =
    [
        "AWS_ACCESS_KEY_ID",
        "AWS_PROFILE",
        "AWS_WEB_IDENTITY_TOKEN_FILE",
        "AZURE_STORAGE_CONNECTION_STRING",
        "AZURE_CLIENT_ID",
    ];

    private static readonly string[] Locations =
    [
        "AWS_REGION",
        "AWS_ENDPOINT_URL",
        "AWS_ENDPOINT_URL_S3",
        "AZURE_STORAGE_SERVICE_ENDPOINT",
    ];

    public static IArchiveTarget Open(Shell shell, string address)
    {
        if (TargetAddress.IsBucket(address))
        {
            string provider = address.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) ? "AWS_" : "AZURE_";
            foreach ((string name, string value) in MissingVariables(ReadFile(shell), provider, Environment.GetEnvironmentVariable))
            {
                Environment.SetEnvironmentVariable(name, value);
            }
        }

        return TargetAddress.Open(address);
    }

    /// <summary>Returns the variables of an environment file that the shell should have too.</summary>
    /// <param name="lines">The file.</param>
    /// <param name="provider">The prefix of their names.</param>
    /// <param name="ofShell">Returns the value that the shell has.</param>
    public static Dictionary<string, string> MissingVariables(IEnumerable<string> lines, string provider, Func<string, string?> ofShell)
    {
        bool IsSet(string name) => !string.IsNullOrEmpty(ofShell(name));

        // The variables for one address have a suffix, and are credentials of their own.
        bool WouldMixCredentials(string name)
        {
            string general = name.Split("__")[0];
            string suffix = name[general.Length..];
            return !Locations.Contains(general, StringComparer.Ordinal)
                && OwnCredentials.Any(own => own.StartsWith(provider, StringComparison.Ordinal) && IsSet(own + suffix));
        }

        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in lines)
        {
            if (
                line.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value]
                && name.StartsWith(provider, StringComparison.Ordinal)
                && !IsSet(name)
                && !WouldMixCredentials(name)
            )
            {
                variables[name] = value is ['"', .., '"'] or ['\'', .., '\''] ? value[1..^1] : value;
            }
        }

        return variables;
    }

    private static string[] ReadFile(Shell shell)
    {
        string file = Path.Combine(shell.Paths.ConfigurationDirectory, "environment");
        try
        {
            string[] lines = File.Exists(file) ? File.ReadAllLines(file) : [];
            if (Array.FindIndex(lines, line => line.TrimStart().StartsWith("export ", StringComparison.Ordinal)) is >= 0 and var index)
            {
                shell.Error.WriteLine(
                    $"lattice: Line {index + 1} of {file} is ignored, by systemd too. Write NAME=VALUE without 'export'."
                );
            }

            return lines;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            shell.Error.WriteLine($"lattice: {file} cannot be read, so only the variables of this shell apply: {e.Message}");
            return [];
        }
    }
}

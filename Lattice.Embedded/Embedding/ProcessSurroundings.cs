namespace Lattice.Embedded.Embedding;

/// <summary>Finds out whether a deployment would replace the folders of this process.</summary>
/// <param name="Variable">Returns an environment variable.</param>
/// <param name="FileExists">Looks for a marker of a container runtime.</param>
/// <param name="ProgramFolder">The folder of the running program.</param>
internal sealed record ProcessSurroundings(Func<string, string?> Variable, Func<string, bool> FileExists, string ProgramFolder)
{
    // From artifacts/bin/PROJECT/CONFIGURATION or bin/CONFIGURATION/FRAMEWORK/RUNTIME.
    private const int MaxDepthOfBuild = 4;

    // Dev containers, GitHub Codespaces, Gitpod, and most CI services.
    private static readonly string[] WorkspaceVariables = ["REMOTE_CONTAINERS", "DEVCONTAINER", "CODESPACES", "GITPOD_WORKSPACE_ID", "CI"];

    public static ProcessSurroundings Current { get; } = new(Environment.GetEnvironmentVariable, File.Exists, AppContext.BaseDirectory);

    /// <summary>The images of .NET set the first variable.</summary>
    private bool IsMadeForDeployment => IsSet("DOTNET_RUNNING_IN_CONTAINER") || IsSet("KUBERNETES_SERVICE_HOST");

    private bool IsContainer => IsMadeForDeployment || FileExists("/.dockerenv") || FileExists("/run/.containerenv") || IsSet("container");

    /// <summary>
    /// A developer's container runs the program where it was built. So does an image with <c>dotnet run</c> as its command, and
    /// therefore one that is made for deployments needs a second sign.
    /// </summary>
    public bool IsDeployedContainer(bool isDevelopment)
    {
        if (!IsContainer)
        {
            return false;
        }

        bool mayBeWorkspace = !IsMadeForDeployment || isDevelopment || Array.Exists(WorkspaceVariables, IsSet);
        return !(mayBeWorkspace && RunsWhereItWasBuilt());
    }

    private bool IsSet(string variable) =>
        Variable(variable) is { Length: > 0 } value && value != "0" && !value.Equals("false", StringComparison.OrdinalIgnoreCase);

    /// <summary>A build has its <c>obj</c> beside its <c>bin</c>, also that of a single file. A published program has neither.</summary>
    private bool RunsWhereItWasBuilt()
    {
        DirectoryInfo? folder = new(Path.TrimEndingDirectorySeparator(ProgramFolder));
        for (int depth = 0; depth < MaxDepthOfBuild && folder?.Parent is { } parent; depth++, folder = parent)
        {
            if (folder.Name == "bin" && Directory.Exists(Path.Combine(parent.FullName, "obj")))
            {
                return true;
            }
        }

        return false;
    }
}

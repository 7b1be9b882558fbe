using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>
/// A developer who installs the packages of a folder. Everything is in a temporary folder, also the cache of NuGet: it would return
/// the packages of an earlier build with the same version.
/// </summary>
internal sealed class PackageUser : IDisposable
{
    private readonly TestFolder _root = new();

    public PackageUser()
    {
        Feed = Folder("feed");

        // NuGet adds the sources of the machine.
        File.WriteAllText(
            Path.Combine(_root.Path, "NuGet.config"),
            $"""<configuration><packageSources><add key="lattice" value="{Feed}" /></packageSources></configuration>"""
        );
    }

    /// <summary>The folder with the packages.</summary>
    public string Feed { get; }

    /// <summary>Creates a folder.</summary>
    public string Folder(string name) => Directory.CreateDirectory(Path.Combine(_root.Path, name)).FullName;

    /// <summary>Creates the packages of a checkout. They replace earlier ones.</summary>
    public void Pack(string checkout, params string[] options) =>
        ProcessResult
            .Of(Prepare(checkout, "dotnet", ["pack", "-c", "Release", "-o", Feed, "-m:2", "-clp:ErrorsOnly", .. options]), [])
            .AssertSucceeded();

    /// <summary>Installs a .NET tool.</summary>
    /// <returns>Path of its command.</returns>
    public string InstallTool(string package, string command)
    {
        string tools = Folder("tools");
        Run("dotnet", "tool", "install", package, "--tool-path", tools).AssertSucceeded();
        return Path.Combine(tools, command);
    }

    /// <summary>Creates a console application that uses packages.</summary>
    /// <returns>Its folder.</returns>
    public string NewApplication(string name, string program, params string[] packages)
    {
        string folder = Path.Combine(_root.Path, name);
        Run("dotnet", "new", "console", "--no-restore", "--output", folder).AssertSucceeded();
        File.WriteAllText(Path.Combine(folder, "Program.cs"), program);
        foreach (string package in packages)
        {
            Run("dotnet", "add", folder, "package", package).AssertSucceeded();
        }

        return folder;
    }

    /// <summary>Runs a command to its end.</summary>
    public ProcessResult Run(string file, params string[] arguments) => ProcessResult.Of(AsUser(file, arguments), []);

    /// <summary>Starts a command that runs until it is disposed of.</summary>
    public LongProcess Start(string file, params string[] arguments) => new(AsUser(file, arguments));

    /// <inheritdoc/>
    public void Dispose() => _root.Dispose();

    private ProcessStartInfo AsUser(string file, string[] arguments)
    {
        ProcessStartInfo start = Prepare(_root.Path, file, arguments);
        start.Environment["NUGET_PACKAGES"] = Path.Combine(_root.Path, "cache");
        start.Environment["XDG_CACHE_HOME"] = Path.Combine(_root.Path, "home");
        start.Environment["XDG_RUNTIME_DIR"] = Path.Combine(_root.Path, "home");
        return start;
    }

    private static ProcessStartInfo Prepare(string folder, string file, string[] arguments)
    {
        var start = new ProcessStartInfo(file, arguments) { WorkingDirectory = folder };

        // Settings of the test host must not affect the build, and no server process may remain.
        var ofHost = new Regex(
            "^(MSBUILD|VSTEST|DOTNET_CLI|NUGETAUDIT|RESTORELOCKEDMODE)",
            RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture,
            TimeSpan.FromSeconds(1)
        );
        foreach (string name in start.Environment.Keys.Where(name => ofHost.IsMatch(name)).ToList())
        {
            start.Environment.Remove(name);
        }

        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "false";
        start.Environment["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0";
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        start.Environment["DOTNET_NOLOGO"] = "1";
        return start;
    }
}

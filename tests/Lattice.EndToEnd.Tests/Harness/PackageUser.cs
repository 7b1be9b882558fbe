using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>
/// A developer who installs the packages of this checkout in a temporary folder. All tests share these packages and a cache of NuGet.
/// The user's own cache would return the packages of an earlier build with the same version.
/// </summary>
internal sealed class PackageUser : IDisposable
{
    private static readonly Lazy<string> Packed = new(() => LatticeBinary.Build("packages"));

    private readonly TestFolder _root = new();

    public PackageUser()
    {
        // NuGet adds the sources of the machine.
        File.WriteAllText(
            Path.Combine(_root.Path, "NuGet.config"),
            $"""<configuration><packageSources><add key="lattice" value="{Feed}" /></packageSources></configuration>"""
        );
    }

    /// <summary>The folder with the packages.</summary>
    public static string Feed => Packed.Value;

    /// <summary>Creates a folder.</summary>
    public string Folder(string name) => Directory.CreateDirectory(Path.Combine(_root.Path, name)).FullName;

    /// <summary>Builds and packs another checkout.</summary>
    /// <returns>The folder with its packages.</returns>
    public string Pack(string checkout)
    {
        string feed = Folder("feed");
        ProcessResult
            .Of(Prepare(checkout, "dotnet", ["pack", "-c", "Release", "-o", feed, "-m:2", "-clp:ErrorsOnly"]), [])
            .AssertSucceeded();
        return feed;
    }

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

    /// <summary>Creates an application with the sources of a sample.</summary>
    /// <returns>Its folder.</returns>
    public string NewSample(string name, params string[] packages)
    {
        string application = NewApplication(name, "", packages);
        foreach (string source in Directory.GetFiles(Path.Combine(Repository.Root, "samples", name), "*.cs"))
        {
            File.Copy(source, Path.Combine(application, Path.GetFileName(source)), overwrite: true);
        }

        return application;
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
        start.Environment["NUGET_PACKAGES"] = Feed + "-cache";
        start.Environment["XDG_CACHE_HOME"] = Path.Combine(_root.Path, "home");
        start.Environment["XDG_RUNTIME_DIR"] = Path.Combine(_root.Path, "home");
        return start;
    }

    private static ProcessStartInfo Prepare(string folder, string file, string[] arguments)
    {
        var start = new ProcessStartInfo(file, arguments) { WorkingDirectory = folder };

        // Settings of the test host must not affect the build, and no process of MSBuild may remain with the test's pipes.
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
        start.Environment["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0";
        start.Environment["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1";
        start.Environment["DOTNET_NOLOGO"] = "1";
        return start;
    }
}

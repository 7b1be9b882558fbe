using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Windows;

/// <summary>An installation of Wine in a folder of its own, with the programs that <c>tests/build-binary.sh windows</c> builds.</summary>
public sealed class Wine : IDisposable
{
    private readonly TestFolder _prefix = new();

    public Wine()
    {
        Lattice = LatticeBinary.Build("windows");

        // The server and its services outlive the command that starts them, so they must not inherit the pipes of one.
        const string setUp = "{ wineserver --persistent && winecfg -v win10; } </dev/null >/dev/null 2>&1";
        ProcessResult.Of(InPrefix("sh", ["-c", setUp]), []).AssertSucceeded();
    }

    /// <summary>Path of <c>lattice.exe</c>.</summary>
    internal string Lattice { get; }

    /// <summary>Ends all programs of this installation.</summary>
    public void Dispose()
    {
        ProcessResult.Of(InPrefix("sh", ["-c", "wineserver --kill; wineserver --wait"]), []);
        _prefix.Dispose();
    }

    /// <summary>Returns the name that a file has for programs under Wine.</summary>
    internal static string PathOf(string path) => "Z:" + path.Replace('/', '\\');

    internal string ProgramOf(string project) => Path.GetFullPath($"../../{project}/{project}.exe", Lattice);

    /// <summary>Runs a program with <paramref name="root"/> as <c>LATTICE_ROOT</c>.</summary>
    internal ProcessResult Run(string root, params string[] command) => ProcessResult.Of(Prepare(root, command), []);

    /// <summary>Starts <c>lattice.exe</c>. Typing the line <c>Ctrl-C</c> or <c>Ctrl-Break</c> sends it that event.</summary>
    internal LongProcess StartLattice(string root, params string[] arguments) =>
        new(Prepare(root, [ProgramOf("Lattice.ConsoleEvent"), PathOf(Lattice), .. arguments]));

    private ProcessStartInfo Prepare(string root, string[] command)
    {
        ProcessStartInfo start = InPrefix("wine", command);
        start.Environment["LATTICE_ROOT"] = PathOf(root);

        // Wine cannot map the same memory as writable and as executable in the way that .NET does.
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0";

        // A program that crashes has to end, not wait in the debugger.
        start.Environment["WINEDLLOVERRIDES"] = "winedbg.exe=d";
        return start;
    }

    /// <summary>With random addresses, about one start of Wine in 10,000 finds an address taken that it needs, and ends.</summary>
    private ProcessStartInfo InPrefix(string program, string[] arguments) =>
        new("setarch", ["--addr-no-randomize", program, .. arguments])
        {
            Environment =
            {
                ["WINEPREFIX"] = _prefix.Path,
                ["WINEDEBUG"] = "-all,err+virtual",
                ["LC_ALL"] = "C.UTF-8",
            },
        };
}

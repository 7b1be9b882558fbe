using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lattice.Aspire.Tests;

/// <summary>Starts the AppHost as <c>dotnet run</c> does, and interrupts it.</summary>
[Full(Part.Applications)]
public sealed partial class CtrlCTests
{
    private const int SigInt = 2;
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Ctrl_C_leaves_no_process()
    {
        using var folder = new TestFolder();

        // All processes inherit this variable.
        string mark = $"LATTICE_TEST_MARK={Guid.NewGuid():N}";
        using Process appHost = Start(folder, mark);
        try
        {
            // The service starts once the cluster is healthy.
            await Eventually.HoldsAsync(() => Programs(mark).Contains("WebService"), StartTimeout, "the service runs");

            Assert.Equal(0, SendSignal(appHost.Id, SigInt));
            using var deadline = new CancellationTokenSource(StopTimeout);
            await appHost.WaitForExitAsync(deadline.Token);

            Assert.Equal(0, appHost.ExitCode);
            await Eventually.HoldsAsync(() => Programs(mark).Count == 0, StopTimeout, "all processes have ended");
        }
        finally
        {
            appHost.Kill(entireProcessTree: true);
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int pid, int signal);

    private static Process Start(TestFolder folder, string mark)
    {
        string project = Path.GetDirectoryName(Projects.Lattice_AppHost.ProjectPath + Path.DirectorySeparatorChar)!;
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string program = Path.Combine(project, "bin", configuration, "net11.0", "Lattice.AppHost.dll");

        // Processes in the background of a shell ignore SIGINT, and so do those that they start.
        var start = new ProcessStartInfo("env", ["--default-signal=INT", "dotnet", program, "--nodes", "1", "--root", folder.Path])
        {
            WorkingDirectory = project,
        };
        foreach ((string name, string value) in new DashboardAddresses().Settings)
        {
            start.Environment[name] = value;
        }

        start.Environment["DcpPublisher__RandomizePorts"] = "true";
        start.Environment[mark.Split('=')[0]] = mark.Split('=')[1];
        return Process.Start(start)!;
    }

    // Names of the programs that run with this environment variable.
    private static List<string> Programs(string mark) =>
        [
            .. Directory
                .GetDirectories("/proc")
                .Where(process => int.TryParse(Path.GetFileName(process), out _) && Read(process, "environ").Contains(mark))
                .Select(process => Path.GetFileName(Read(process, "cmdline")[0])),
        ];

    private static string[] Read(string process, string file)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, file)).Split('\0');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or belongs to another user.
            return [""];
        }
    }
}

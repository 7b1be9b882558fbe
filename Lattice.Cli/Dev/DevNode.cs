using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lattice.Cli.Dev;

/// <summary>A node of a local cluster: a child process with a log file.</summary>
internal sealed partial class DevNode(int id, string configuration, string root, string logFile) : IDisposable
{
    private const int SigTerm = 15;
    private const int LogTail = 12;

    private readonly Lock _gate = new();
    private Process? _process;
    private StreamWriter? _log;

    public int Id => id;

    /// <summary>Path of its log file.</summary>
    public string LogFile => logFile;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Exit code of the last process; null while it runs or before the first start.</summary>
    public int? ExitCode => _process is { HasExited: true } ended ? ended.ExitCode : null;

    /// <summary>Process id; 0 before the first start.</summary>
    public int Pid => _process?.Id ?? 0;

    /// <summary>Starts the process. Kills a running one first.</summary>
    public void Start()
    {
        Dispose();
        Directory.CreateDirectory(Path.GetDirectoryName(logFile)!);
        _log = new StreamWriter(new FileStream(logFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite)) { AutoFlush = true };
        ProcessStartInfo start = LatticeExecutable.Start("start", $"{id}", configuration);
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        start.Environment["LATTICE_ROOT"] = root;
        start.Environment[ParentProcessMonitor.Variable] = "1";
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Keep;
        _process.ErrorDataReceived += Keep;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Sends SIGTERM. Windows has no such signal for other processes, so the node is killed there.</summary>
    public void Terminate()
    {
        if (_process is not { HasExited: false } running)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            running.Kill();
        }
        else
        {
            // Fails harmlessly if the process has ended in the meantime.
            _ = SendSignal(running.Id, SigTerm);
        }
    }

    /// <summary>Sends SIGKILL and waits until the process has ended.</summary>
    public async Task KillAsync()
    {
        if (_process is { } running)
        {
            running.Kill();
            await running.WaitForExitAsync();
        }
    }

    /// <summary>Waits until the process has ended. Kills it after the timeout.</summary>
    public async Task WaitOrKillAsync(TimeSpan timeout)
    {
        if (_process is not { } running)
        {
            return;
        }

        using var deadline = new CancellationTokenSource(timeout);
        await running.WaitForExitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.HasExited)
        {
            await KillAsync();
        }
    }

    /// <summary>Returns the last lines of the log, for messages.</summary>
    public string Tail()
    {
        lock (_gate)
        {
            using var reader = new StreamReader(new FileStream(logFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return string.Join('\n', reader.ReadToEnd().TrimEnd().Split('\n').TakeLast(LogTail));
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_process is { HasExited: false } running)
        {
            running.Kill();
            running.WaitForExit();
        }

        _process?.Dispose();
        _process = null;
        lock (_gate)
        {
            _log?.Dispose();
            _log = null;
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int pid, int signal);

    private void Keep(object sender, DataReceivedEventArgs line)
    {
        lock (_gate)
        {
            if (line.Data is not null)
            {
                _log?.WriteLine(line.Data);
            }
        }
    }
}

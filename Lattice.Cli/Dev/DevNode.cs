using System.Diagnostics;
using System.Text;

namespace Lattice.Cli.Dev;

/// <summary>A node of a local cluster: a child process with a log file.</summary>
internal sealed class DevNode(int id, string configuration, string root, string logFile) : IDisposable
{
    private const int LogTail = 12;

    private readonly Lock _gate = new();
    private Process? _process;
    private StreamWriter? _log;

    // Completes when the process has ended and its output is in the log. Null once the process is to end.
    private volatile Task? _exit;

    public int Id => id;

    public string ConfigurationFile => configuration;

    /// <summary>Path of its log file.</summary>
    public string LogFile => logFile;

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Whether the process has ended although it was neither stopped nor killed from here.</summary>
    public bool HasEndedByItself => _exit is { IsCompleted: true };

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
        start.StandardOutputEncoding = Encoding.UTF8;
        start.StandardErrorEncoding = Encoding.UTF8;
        start.Environment["LATTICE_ROOT"] = root;
        start.Environment[ParentProcessMonitor.Variable] = "1";
        _process = Process.Start(start)!;
        _process.OutputDataReceived += Keep;
        _process.ErrorDataReceived += Keep;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _exit = _process.WaitForExitAsync();
    }

    /// <summary>
    /// Requests a graceful stop by closing the node's input (<see cref="ParentProcessMonitor"/>). Unlike SIGTERM, that works on Windows.
    /// </summary>
    public void RequestStop()
    {
        _exit = null;
        _process?.StandardInput.Close();
    }

    /// <summary>Sends SIGKILL and waits until the process has ended.</summary>
    public async Task KillAsync()
    {
        _exit = null;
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
        _exit = null;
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

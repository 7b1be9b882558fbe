using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>A node as an operator runs it: <c>lattice start N CONFIG</c>, a real process that gets real signals.</summary>
internal sealed partial class NodeProcess : IDisposable
{
    private const int SigInt = 2;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;

    // Index of the scheduling policy in /proc/PID/task/TID/stat, counted from the state, which follows the name.
    private const int PolicyField = 38;

    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(5);

    private readonly Process _process;
    private readonly ConcurrentQueue<string> _output = new();

    public NodeProcess(
        int node,
        string configuration,
        string root,
        string? binary = null,
        IReadOnlyDictionary<string, string>? environment = null
    )
        : this(binary ?? LatticeBinary.Path, root, ["start", $"{node}", configuration], environment) { }

    /// <summary>Starts any command of the binary.</summary>
    public NodeProcess(string root, params string[] arguments)
        : this(LatticeBinary.Path, root, arguments) { }

    /// <summary>Starts a program that is not Lattice.</summary>
    public static NodeProcess OfProgram(string program, params string[] arguments) => new(program, Path.GetTempPath(), arguments);

    private NodeProcess(string binary, string root, string[] arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        // Processes in the background of a shell ignore SIGINT, and so do those that they start.
        var start = new ProcessStartInfo("env", ["--default-signal=INT", binary, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["LATTICE_ROOT"] = root;
        foreach ((string name, string value) in environment ?? new Dictionary<string, string>())
        {
            start.Environment[name] = value;
        }

        _process = Process.Start(start)!;
        _process.OutputDataReceived += Keep;
        _process.ErrorDataReceived += Keep;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public bool IsRunning => !_process.HasExited;

    public int ExitCode => _process.ExitCode;

    /// <summary>The output so far; complete once the process has exited.</summary>
    public string Output
    {
        get
        {
            if (!IsRunning)
            {
                // The last lines may still be in the pipe, and only this call waits for the end of the output.
                _process.WaitForExitAsync().Wait(LastWords);
            }

            return string.Join('\n', _output);
        }
    }

    /// <summary>The executable of the process.</summary>
    public string Program => File.ResolveLinkTarget($"/proc/{_process.Id}/exe", returnFinalTarget: false)!.FullName;

    public int OpenSockets =>
        new DirectoryInfo($"/proc/{_process.Id}/fd")
            .EnumerateFileSystemInfos()
            .Count(file => file.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true);

    public long ResidentBytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>The scheduling policy of each thread as the kernel's number; 3 is SCHED_BATCH.</summary>
    public IReadOnlyList<int> SchedulingClasses =>
        [
            .. Directory
                .GetDirectories($"/proc/{_process.Id}/task")
                .Select(thread =>
                    int.Parse(
                        File.ReadAllText(Path.Combine(thread, "stat")).Split(") ")[^1].Split(' ')[PolicyField],
                        CultureInfo.InvariantCulture
                    )
                ),
        ];

    /// <summary>Connects to the diagnostic port of .NET, which serves traces, counters and dumps; throws if it is closed.</summary>
    public void ConnectForDiagnosis()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(
            new UnixDomainSocketEndPoint(Assert.Single(Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{_process.Id}-*-socket")))
        );
    }

    public void Kill() => SignalAndWait(SigKill);

    /// <summary>Sends SIGTERM without waiting for the exit.</summary>
    public void RequestShutdown() => Signal(SigTerm);

    public void Terminate() => SignalAndWait(SigTerm);

    /// <summary>Sends SIGINT, as Ctrl-C does, and waits for the exit.</summary>
    public void Interrupt() => SignalAndWait(SigInt);

    public void Pause()
    {
        // The other threads continue until one of them has taken the signal.
        Signal(SigStop);
        Eventually.Holds(
            () => IsRunning ? File.ReadAllText($"/proc/{_process.Id}/stat") : null,
            stat => stat?.Contains(") T ", StringComparison.Ordinal) != false,
            TimeSpan.FromSeconds(20)
        );
    }

    public void Resume() => Signal(SigCont);

    public bool WaitForExit(TimeSpan timeout) => _process.WaitForExit(timeout);

    public void Dispose()
    {
        if (IsRunning)
        {
            Kill();
        }

        _process.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int SendSignal(int pid, int signal);

    private void Keep(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is not null)
        {
            _output.Enqueue(line.Data);
        }
    }

    private void SignalAndWait(int signal)
    {
        Signal(signal);
        if (!_process.WaitForExit(TimeSpan.FromSeconds(20)))
        {
            throw new TimeoutException($"Process {_process.Id} did not end within 20 s of signal {signal}.\n{Output}");
        }
    }

    private void Signal(int signal)
    {
        if (IsRunning && SendSignal(_process.Id, signal) != 0 && IsRunning)
        {
            throw new InvalidOperationException(
                $"Signal {signal} could not be sent to process {_process.Id}: error {Marshal.GetLastPInvokeError()}."
            );
        }
    }
}

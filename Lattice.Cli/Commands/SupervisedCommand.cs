using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Lattice.Cli.Commands;

/// <summary>
/// A program with all processes that it starts. They stay in this process group, so that they can use the terminal. On Linux, this process
/// adopts those whose parent ends, so that it can still find them.
/// </summary>
internal sealed partial class SupervisedCommand : IDisposable
{
    private const int SigKill = 9;
    private const int SigPipe = 13;
    private const int SigTerm = 15;
    private const int SignalExitBase = 128;
    private const int SetChildSubreaper = 36;
    private const int StartField = 19;

    // Shorter than the time after which TerminationSignals ends this process.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly Process _child;
    private readonly CommandGuard? _guard;
    private volatile bool _wasSignalled;

    /// <exception cref="System.ComponentModel.Win32Exception">The program could not be started.</exception>
    public SupervisedCommand(ProcessStartInfo start, CommandGuard? guard)
    {
        _guard = guard;
        if (OperatingSystem.IsLinux())
        {
            _ = ControlProcess(SetChildSubreaper, 1, 0, 0, 0);
        }

        if (!OperatingSystem.IsWindows())
        {
            // .NET ignores SIGPIPE, and the program would inherit that. It does not inherit a handler that does nothing.
            _ = HandleSignal(SigPipe, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));
        }

        // SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 would end this process alone.
        int[] forwarded =
            OperatingSystem.IsLinux() ? [1, 3, 10, 12]
            : OperatingSystem.IsWindows() ? []
            : [1, 3, 30, 31];
        lock (_registrations)
        {
            _registrations.AddRange(
                forwarded.Select(signal => PosixSignalRegistration.Create((PosixSignal)signal, c => Forward(c, signal)))
            );
            _child = Process.Start(start)!;
        }

        Report([_child.Id]);
    }

    /// <summary>Waits for the program, and returns its exit code. If it was interrupted, its processes have ended, too.</summary>
    /// <param name="stop">Asks all processes to end, and kills them after a while.</param>
    /// <param name="kill">Kills them at once.</param>
    public async Task<int> WaitAsync(CancellationToken stop, CancellationToken kill)
    {
        Task ended = _child.WaitForExitAsync(kill).WaitAsync(stop);
        while (await Task.WhenAny(ended, Task.Delay(_guard?.Interval ?? Timeout.InfiniteTimeSpan, CancellationToken.None)) != ended)
        {
            Report(Running());
        }

        if (
            _child.HasExited
            && _child.ExitCode <= SignalExitBase
            && !(_wasSignalled || stop.IsCancellationRequested || kill.IsCancellationRequested)
        )
        {
            return _child.ExitCode;
        }

        long began = Stopwatch.GetTimestamp();
        long reportedAt = 0;
        for (bool isFirst = true; Running() is [_, ..] running; isFirst = false)
        {
            if (kill.IsCancellationRequested || Stopwatch.GetElapsedTime(began) > Grace || OperatingSystem.IsWindows())
            {
                _child.Kill(entireProcessTree: true);
                Signal(running, SigKill);
            }
            else if (isFirst)
            {
                Signal(running, SigTerm);
            }

            if (Stopwatch.GetElapsedTime(reportedAt) >= _guard?.Interval)
            {
                reportedAt = Stopwatch.GetTimestamp();
                Report(running);
            }

            await Task.Delay(PollInterval, CancellationToken.None);
        }

        return _child.ExitCode;
    }

    public void Dispose()
    {
        _registrations.ForEach(registration => registration.Dispose());
        _child.Dispose();
    }

    private static void Signal(List<int> processes, int signal)
    {
        foreach (int process in OperatingSystem.IsWindows() ? [] : processes)
        {
            _ = SendSignal(process, signal);
        }
    }

    /// <summary>Returns the parent of a process; 0 if the process has ended.</summary>
    private static int ParentOf(int process) =>
        StatusOf(process) is [not "Z", var parent, ..] ? int.Parse(parent, CultureInfo.InvariantCulture) : 0;

    private static string StartOf(int process) => StatusOf(process).ElementAtOrDefault(StartField) ?? "";

    /// <summary>Returns the fields after the name in <c>/proc/ID/stat</c>: state, parent, and so on. None after its end.</summary>
    private static string[] StatusOf(int process)
    {
        try
        {
            string stat = File.ReadAllText($"/proc/{process}/stat");
            return stat[(stat.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int pid, int signal);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint HandleSignal(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int ControlProcess(int option, nuint second, nuint third, nuint fourth, nuint fifth);

    private void Forward(PosixSignalContext context, int signal)
    {
        context.Cancel = _wasSignalled = true;
        lock (_registrations)
        {
            Signal(_child is { HasExited: false } ? [_child.Id] : [], signal);
        }
    }

    private void Report(List<int> processes) => _guard?.Watch(processes.Select(process => (process, StartOf(process))));

    private List<int> Running()
    {
        ILookup<int, int> children = (OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [])
            .Select(path => int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out int id) ? id : 0)
            .Where(id => id != 0 && id != _guard?.ProcessId)
            .ToLookup(ParentOf);
        List<int> running = [.. children[Environment.ProcessId].Union(_child.HasExited ? [] : [_child.Id])];
        for (int i = 0; i < running.Count; i++)
        {
            running.AddRange(children[running[i]]);
        }

        return running;
    }
}

using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Lattice.Cli.Commands;

/// <summary>
/// Kills a command if this process is killed or suspended, since its lock expires then. The guard is a shell that reads reports from this
/// process. It acts when their pipe is closed, or when the time of the last one has passed.
/// On Linux it finds the command's processes by their parents. Those whose parent has ended are in a list that it gets every second, or
/// have one of two marks that they inherit: a variable, which a process may clear, and a limit, which a lock inside of the command
/// replaces.
/// </summary>
internal sealed partial class CommandGuard : IDisposable
{
    // Each line of input has the seconds for which the lock is safe. Then it lists the command's processes as ID:START, where the time of
    // the start tells whether the id was used again. All are stopped before any is killed, so that none loses its parent. The holder of the
    // lock has the limit too, and is left out.
    private const string Script = """
        exec >/dev/null 2>&1
        trap '' HUP INT QUIT TERM TSTP USR1 USR2
        PATH=/usr/bin:/bin:$PATH
        read -r line
        while [ "$line" != ended ]; do
            listed=${line#* }
            read_within "${line%% *}" || break
        done
        [ "$line" != ended ] || exit
        find_processes() { grep -l "$1" "$2" /proc/[0-9]*/"$3" | cut -d/ -f3; }
        has_start() { [ -z "$2" ] || { read -r stat <"/proc/$1/stat" && set -- "$2" ${stat##*) } && [ "$1" = "${21}" ]; }; }
        next=$(find_processes -zx "$1" environ; find_processes -E "^Max file locks +$2 " limits | grep -vx "$3")
        for process in $listed; do
            has_start "${process%:*}" "${process#*:}" && next="$next ${process%:*}"
        done
        while [ -n "$next" ]; do
            kill -STOP $next
            stopped="$stopped $next"
            next=$(find_processes -xE "PPid:.($(echo $next | tr ' ' '|'))" status)
        done
        kill -KILL $stopped
        """;

    // The shell of Debian has no time limit for 'read'. macOS has no 'timeout', and its shell takes whole seconds.
    private const string ReadOnLinux = """read_within() { line=$(timeout -s KILL "$1" /bin/sh -c 'read -r line && echo "$line"'); }""";
    private const string ReadElsewhere = """read_within() { read -r -t "$((${1%.*} + 1))" line; }""";

    // RLIMIT_LOCKS, which Linux shows for each process, but does not enforce.
    private const int LimitOfFileLocks = 10;

    // Takes the guard out of this process group, which may be killed as a whole.
    private static readonly string[] OwnSession = ["/usr/bin/setsid", "/bin/setsid"];

    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromSeconds(1);

    private readonly Process _shell;
    private readonly Func<TimeSpan> _timeLeft;
    private (long At, TimeSpan Left)? _reported;
    private bool _wasLate;

    private CommandGuard(Process shell, Func<TimeSpan> timeLeft) => (_shell, _timeLeft) = (shell, timeLeft);

    public int ProcessId => _shell.Id;

    /// <summary>Time after which <see cref="Watch"/> has to be called again.</summary>
    public TimeSpan Interval => TimeSpan.FromTicks(Math.Clamp(_timeLeft().Ticks / 4, ShortestInterval.Ticks, LongestInterval.Ticks));

    /// <summary>Whether a report was too late, so that the guard may have killed the command.</summary>
    public bool HasExpired => _wasLate || (_reported is var (at, left) && Stopwatch.GetElapsedTime(at) >= left);

    /// <summary>Starts the guard of a command that is about to be started. Returns null on a system without a shell.</summary>
    /// <param name="command">The command.</param>
    /// <param name="timeLeft">Returns the time for which the lock is safe without another renewal.</param>
    public static CommandGuard? TryStart(ProcessStartInfo command, Func<TimeSpan> timeLeft)
    {
        // The name is unique, so that a lock inside of this command does not replace it.
        string variable = $"LATTICE_LOCK_RUN_{Guid.NewGuid():N}";
        command.Environment[variable] = "1";
        long limit = Random.Shared.NextInt64(int.MaxValue, long.MaxValue);
        try
        {
            string script = $"{(OperatingSystem.IsLinux() ? ReadOnLinux : ReadElsewhere)}\n{Script}";
            string[] arguments = [$"{variable}=1", $"{limit}", $"{Environment.ProcessId}"];
            string[] words = [.. OwnSession.Where(File.Exists).Take(1), "/bin/sh", "-c", script, "guard", .. arguments];
            var shell = new ProcessStartInfo(words[0], words[1..]) { RedirectStandardInput = true };
            CommandGuard? guard = OperatingSystem.IsWindows() ? null : new CommandGuard(Process.Start(shell)!, timeLeft);
            guard?.Watch([]);
            MarkLaterProcesses(limit);
            return guard;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    /// <param name="processes">The processes of the command, each with the time of its start; that is empty if it is unknown.</param>
    public void Watch(IEnumerable<(int Id, string Start)> processes)
    {
        string list = string.Join(
            ' ',
            processes.Select(process => string.Create(CultureInfo.InvariantCulture, $"{process.Id}:{process.Start}"))
        );

        // For 'timeout', 0 means no limit.
        (long At, TimeSpan Left) report = (Stopwatch.GetTimestamp(), _timeLeft());
        Send(string.Create(CultureInfo.InvariantCulture, $"{Math.Max(report.Left.TotalSeconds, 0.001):0.000} {list}"));
        (_wasLate, _reported) = (HasExpired, report);
    }

    /// <summary>Ends the guard. Processes that the command has left behind continue.</summary>
    public void Dispose()
    {
        Send("ended");
        _shell.Dispose();
    }

    private static void MarkLaterProcesses(long limit)
    {
        if (OperatingSystem.IsLinux())
        {
            // Where the hard limit is lower, this fails, and the variable is the only mark.
            _ = SetLimit(LimitOfFileLocks, [(ulong)limit, ulong.MaxValue]);
        }
    }

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, ReadOnlySpan<ulong> softAndHard);

    private void Send(string line)
    {
        try
        {
            _shell.StandardInput.WriteLine(line);
        }
        catch (IOException)
        {
            // The guard was killed. This process still ends the command when the lock is lost.
        }
    }
}

using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Lattice.Cli.Commands;

/// <summary>
/// Kills a command if this process is killed, since its lock expires then. The guard is a shell that waits for a pipe from this process.
/// On Linux it finds the command's processes by their parents. Those whose parent has ended are in a list that it gets every second, or
/// have one of two marks that they inherit: a variable, which a process may clear, and a limit, which a lock inside of the command
/// replaces.
/// </summary>
internal sealed partial class CommandGuard : IDisposable
{
    // Each line of input lists the command's processes as ID:START, where the time of the start tells whether the id was used again.
    // All are stopped before any is killed, so that none loses its parent.
    private const string Script = """
        exec >/dev/null 2>&1
        trap '' HUP INT QUIT TERM USR1 USR2
        PATH=/usr/bin:/bin:$PATH
        while read -r line; do
            [ "$line" != ended ] || exit
            listed=$line
        done
        find_processes() { grep -l "$1" "$2" /proc/[0-9]*/"$3" | cut -d/ -f3; }
        has_start() { [ -z "$2" ] || { read -r stat <"/proc/$1/stat" && set -- "$2" ${stat##*) } && [ "$1" = "${21}" ]; }; }
        next=$(find_processes -zx "$1" environ; find_processes -E "^Max file locks +$2 " limits)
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

    // RLIMIT_LOCKS, which Linux shows for each process, but does not enforce.
    private const int LimitOfFileLocks = 10;

    // Takes the guard out of this process group, which may be killed as a whole.
    private static readonly string[] OwnSession = ["/usr/bin/setsid", "/bin/setsid"];

    private readonly Process _shell;

    private CommandGuard(Process shell) => _shell = shell;

    public int ProcessId => _shell.Id;

    /// <summary>Starts the guard of a command that is about to be started. Returns null on a system without a shell.</summary>
    public static CommandGuard? TryStart(ProcessStartInfo command)
    {
        // The name is unique, so that a lock inside of this command does not replace it.
        string variable = $"LATTICE_LOCK_RUN_{Guid.NewGuid():N}";
        command.Environment[variable] = "1";
        long limit = Random.Shared.NextInt64(int.MaxValue, long.MaxValue);
        try
        {
            string[] words = [.. OwnSession.Where(File.Exists).Take(1), "/bin/sh", "-c", Script, "guard", $"{variable}=1", $"{limit}"];
            var shell = new ProcessStartInfo(words[0], words[1..]) { RedirectStandardInput = true };
            CommandGuard? guard = OperatingSystem.IsWindows() ? null : new CommandGuard(Process.Start(shell)!);
            MarkLaterProcesses(limit);
            return guard;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }

    /// <param name="processes">The processes of the command, each with the time of its start; that is empty if it is unknown.</param>
    public void Watch(IEnumerable<(int Id, string Start)> processes) =>
        Send(string.Join(' ', processes.Select(process => string.Create(CultureInfo.InvariantCulture, $"{process.Id}:{process.Start}"))));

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

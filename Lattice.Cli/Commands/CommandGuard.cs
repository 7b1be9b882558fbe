using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Lattice.Cli.Commands;

/// <summary>
/// Kills a command if this process is killed, since its lock expires then. The guard is a shell that waits for a pipe from this process.
/// On Linux it finds the command's processes by their parents, and those whose parent has ended by two marks that they inherit: a variable,
/// which a process may clear, and a limit, which a lock inside of the command replaces.
/// </summary>
internal sealed partial class CommandGuard : IDisposable
{
    // The first line of input is the command's process id. A second one says that this process is done with the command.
    private const string Script = """
        exec >/dev/null 2>&1
        trap '' HUP INT QUIT TERM USR1 USR2
        read -r command
        read -r ended && exit
        find_processes() { grep -l "$1" "$2" /proc/[0-9]*/"$3" | cut -d/ -f3; }
        kill_tree() {
            kill -STOP "$1" || return
            for child in $(find_processes -x "PPid:.$1" status); do kill_tree "$child"; done
            kill -KILL "$1"
        }
        kill_tree "$command"
        for orphan in $(find_processes -zx "$1" environ) $(find_processes -E "^Max file locks +$2 " limits); do
            kill_tree "$orphan"
        done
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

    public void Watch(Process command) => Send(command.Id.ToString(CultureInfo.InvariantCulture));

    /// <summary>Ends the guard. Processes that the command has left behind continue.</summary>
    public void Dispose()
    {
        // Two lines, because the command may not have started.
        Send("ended\nended");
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

using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lattice.ConsoleEvent;

/// <summary>
/// Runs the program in its arguments, and ends with its exit code. The line <c>Ctrl-C</c> or <c>Ctrl-Break</c> in the input sends that
/// event to the program.
/// </summary>
internal static partial class Program
{
    private const int CtrlC = 0;
    private const int CtrlBreak = 1;

    private static int Main(string[] args)
    {
        using Process child = Process.Start(new ProcessStartInfo(args[0], args[1..]) { RedirectStandardInput = true })!;
        new Thread(() => SendEvents(child)) { IsBackground = true }.Start();
        child.WaitForExit();
        return child.ExitCode;
    }

    // A console of Windows delivers an event by starting a thread at CtrlRoutine in the process. Wine 8 does that only for Ctrl-C.
    private static void SendEvents(Process child)
    {
        nint routine = NativeLibrary.GetExport(NativeLibrary.Load("kernelbase.dll"), "CtrlRoutine");
        while (Console.ReadLine() is { } line)
        {
            int kind = line switch
            {
                "Ctrl-C" => CtrlC,
                "Ctrl-Break" => CtrlBreak,
                _ => throw new InvalidDataException($"'{line}' is neither Ctrl-C nor Ctrl-Break."),
            };
            if (CreateRemoteThread(child.Handle, attributes: 0, stackSize: 0, routine, kind, flags: 0, threadId: 0) == 0)
            {
                throw new Win32Exception();
            }
        }
    }

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial nint CreateRemoteThread(
        nint process,
        nint attributes,
        nuint stackSize,
        nint start,
        nint parameter,
        uint flags,
        nint threadId
    );
}

using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Lattice.Bench.Peers;

/// <summary>The server processes of a peer, killed when disposed.</summary>
internal sealed partial class LocalProcesses : IAsyncDisposable
{
    // The numbers on Linux.
    private const int SigStop = 19;
    private const int SigTerm = 15;

    private readonly Dictionary<int, Process> _running = [];

    public Process this[int number] => _running[number];

    /// <summary>Receives each line that a process prints, with its number.</summary>
    public Action<int, string>? Printed { get; set; }

    /// <summary>Processor time of all processes since their start.</summary>
    public TimeSpan ProcessorTime => _running.Values.Aggregate(TimeSpan.Zero, (sum, process) => sum + process.TotalProcessorTime);

    /// <summary>Anonymous memory of the largest process in MiB. It leaves out mapped files, which the system can drop.</summary>
    public double LargestMemory => _running.Values.Max(process => AnonymousBytes(process.Id)) / (double)(1 << 20);

    /// <summary>Bytes that the average process has written to the disk since its start.</summary>
    public double WrittenBytes => _running.Values.Average(process => WrittenBytesOf(process.Id));

    public static long AnonymousBytes(int process)
    {
        try
        {
            string? line = File.ReadLines($"/proc/{process}/status")
                .FirstOrDefault(l => l.StartsWith("RssAnon:", StringComparison.Ordinal));
            return line is null ? 0 : long.Parse(line.AsSpan()["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture) << 10;
        }
        catch (IOException)
        {
            // The process has just been stopped.
            return 0;
        }
    }

    /// <summary>Finds free ports on 127.0.0.1. Each one stays open until the last is found, so that all differ.</summary>
    public static int[] FreePorts(int count)
    {
        var listeners = new List<TcpListener>();
        for (int i = 0; i < count; i++)
        {
            var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            listeners.Add(listener);
        }

        int[] ports = [.. listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port)];
        listeners.ForEach(l => l.Dispose());
        return ports;
    }

    /// <summary>Starts a process.</summary>
    /// <exception cref="InvalidOperationException">It cannot be started; the message names the missing package.</exception>
    public void Start(int number, ProcessStartInfo start, string hint)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        try
        {
            Process process = Process.Start(start)!;
            process.OutputDataReceived += (_, line) => Printed?.Invoke(number, line.Data ?? "");
            process.ErrorDataReceived += (_, line) => Printed?.Invoke(number, line.Data ?? "");
            process.BeginOutputReadLine();
            process.BeginErrorReadLine();
            _running[number] = process;
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            throw new InvalidOperationException($"'{start.FileName}' could not be started: {e.Message}. {hint}", e);
        }
    }

    /// <summary>Kills a process and waits for its exit.</summary>
    public async Task KillAsync(int number)
    {
        if (_running.Remove(number, out Process? process))
        {
            process.Kill();
            await process.WaitForExitAsync().ConfigureAwait(false);
            process.Dispose();
        }
    }

    /// <summary>Ends a process with SIGTERM and waits for its exit.</summary>
    public async Task TerminateAsync(int number)
    {
        _ = SendSignal(_running[number].Id, SigTerm);
        await _running[number].WaitForExitAsync().ConfigureAwait(false);
        await KillAsync(number).ConfigureAwait(false);
    }

    /// <summary>Stops a process with SIGSTOP. Its connections stay open, like those of a machine that has lost its power.</summary>
    public void Pause(int number)
    {
        if (!OperatingSystem.IsLinux() || SendSignal(_running[number].Id, SigStop) != 0)
        {
            throw new InvalidOperationException($"The process of node {number} could not be paused. That needs Linux.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (int number in _running.Keys.ToList())
        {
            await KillAsync(number).ConfigureAwait(false);
        }
    }

    private static long WrittenBytesOf(int process)
    {
        const string Name = "write_bytes:";
        string line = File.ReadLines($"/proc/{process}/io").First(l => l.StartsWith(Name, StringComparison.Ordinal));
        return long.Parse(line.AsSpan(Name.Length), CultureInfo.InvariantCulture);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int process, int signal);
}

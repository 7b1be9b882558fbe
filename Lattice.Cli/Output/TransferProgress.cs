using System.Diagnostics;

namespace Lattice.Cli.Output;

/// <summary>
/// Shows the progress of a transfer on standard error: one live line on a terminal, else a line at intervals.
/// </summary>
internal sealed class TransferProgress(Shell shell, string what)
{
    private static readonly TimeSpan OnTerminal = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Elsewhere = TimeSpan.FromSeconds(5);

    private readonly long _began = Stopwatch.GetTimestamp();
    private long _lastTold = Stopwatch.GetTimestamp();
    private bool _hasTold;

    /// <summary>Estimated length of the transfer; 0: unknown.</summary>
    public long ExpectedBytes { get; init; }

    /// <summary>Reports the progress.</summary>
    /// <param name="bytes">Bytes transferred so far.</param>
    /// <param name="part">The current part; empty if there is only one.</param>
    public void Report(long bytes, string part = "")
    {
        if (Stopwatch.GetElapsedTime(_lastTold) < (shell.IsTerminal ? OnTerminal : Elsewhere))
        {
            return;
        }

        _lastTold = Stopwatch.GetTimestamp();
        _hasTold = true;
        double seconds = Math.Max(Stopwatch.GetElapsedTime(_began).TotalSeconds, 0.001);
        string line = $"{what}: {Describe(bytes, bytes / seconds)}{(part.Length > 0 ? ", " : "")}{part}";
        shell.Error.Write(shell.IsTerminal ? $"\r{line}\e[K" : line + Environment.NewLine);
    }

    /// <summary>Clears the live line.</summary>
    public void Done()
    {
        if (_hasTold && shell.IsTerminal)
        {
            shell.Error.Write("\r\e[K");
        }
    }

    private string Describe(long bytes, double bytesPerSecond)
    {
        string rate = $"{HumanText.Bytes((long)bytesPerSecond)}/s";
        if (bytesPerSecond < 1024 || bytes >= ExpectedBytes)
        {
            return $"{HumanText.Bytes(bytes)}, {rate}";
        }

        string left = HumanText.Duration(TimeSpan.FromSeconds((ExpectedBytes - bytes) / bytesPerSecond));
        return $"{HumanText.Bytes(bytes)} of about {HumanText.Bytes(ExpectedBytes)}, {rate}, {left} left";
    }
}

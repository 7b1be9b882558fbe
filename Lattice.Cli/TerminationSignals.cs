using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Lattice.Cli;

/// <summary>
/// Handles SIGINT and SIGTERM: the first signal cancels the command gracefully. More may follow, because a terminal signals all
/// processes in the foreground and supervisors repeat signals. A second Ctrl-C after more than a second ends the process at once.
/// </summary>
internal sealed class TerminationSignals : IDisposable
{
    private const int SignalExitBase = 128;
    private const int SigHup = 1;
    private const int SigInt = 2;
    private const int SigTerm = 15;

    // A second signal within this time is a duplicate.
    private static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(1);

    // Longer than any graceful end: a node transfers its leaderships, and `dev` stops its nodes.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _requested = new();
    private readonly List<PosixSignalRegistration> _registrations = [];
    private readonly Lock _gate = new();
    private Timer? _force;
    private long _firstAt;

    /// <summary>Registers the signal handlers.</summary>
    public TerminationSignals()
    {
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, Handle));
        _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle));
        if (OperatingSystem.IsWindows())
        {
            // Ctrl-Break. It is the only event that Windows can send to a single process, so supervisors such as Aspire use it.
            _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGQUIT, Handle));
        }
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Requested => _requested.Token;

    /// <summary>Exit code of an interrupted command.</summary>
    public int ExitCode { get; private set; } = SignalExitBase + SigInt;

    /// <summary>Treats SIGHUP like SIGTERM, for a command that has temporary files to delete. Under nohup it stays ignored.</summary>
    public void HandleHangup()
    {
        if (!OperatingSystem.IsWindows())
        {
            _registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, Handle));
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _registrations.ForEach(r => r.Dispose());
        _force?.Dispose();
        _requested.Dispose();
    }

    private static int NumberOf(PosixSignal signal) =>
        signal switch
        {
            PosixSignal.SIGTERM => SigTerm,
            PosixSignal.SIGHUP => SigHup,
            _ => SigInt,
        };

    private void EndNow()
    {
        TerminalModes.ShowCursor();
        Environment.Exit(ExitCode);
    }

    private void Handle(PosixSignalContext signal)
    {
        lock (_gate)
        {
            bool first = _firstAt == 0;
            if (first)
            {
                _firstAt = Stopwatch.GetTimestamp();
                _force = new Timer(_ => EndNow(), state: null, Timeout, System.Threading.Timeout.InfiniteTimeSpan);
                ExitCode = SignalExitBase + NumberOf(signal.Signal);
            }

            signal.Cancel = first || signal.Signal != PosixSignal.SIGINT || Stopwatch.GetElapsedTime(_firstAt) < DuplicateWindow;
            if (!signal.Cancel)
            {
                TerminalModes.ShowCursor();
            }

            if (!first)
            {
                return;
            }
        }

        _requested.Cancel();
    }
}

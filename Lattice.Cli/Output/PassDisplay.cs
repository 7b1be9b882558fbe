using Lattice.Archive.Backups;

namespace Lattice.Cli.Output;

/// <summary>Shows each pass of a backup or a restore as a transfer.</summary>
internal sealed class PassDisplay(Shell shell) : IPassProgress, IDisposable
{
    private TransferProgress? _pass;

    public void Begin(string pass, long expectedBytes = 0)
    {
        _pass?.Done();
        _pass = new TransferProgress(shell, pass) { ExpectedBytes = expectedBytes };
    }

    public void Report(long bytes) => _pass?.Report(bytes);

    /// <summary>Ends the line of the present pass.</summary>
    public void End()
    {
        _pass?.Done();
        _pass = null;
    }

    public void Dispose() => End();
}

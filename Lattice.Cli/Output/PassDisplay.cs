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

    public void Dispose() => _pass?.Done();
}

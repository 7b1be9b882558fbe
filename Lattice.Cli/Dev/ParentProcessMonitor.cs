namespace Lattice.Cli.Dev;

/// <summary>
/// Stops a node when its standard input ends. The <c>lattice dev</c> that started the node holds the other end, and closes it to stop
/// the node. The system closes it if that process is killed.
/// </summary>
internal sealed class ParentProcessMonitor : IDisposable
{
    /// <summary>Environment variable that enables this. Set by the parent process.</summary>
    public const string Variable = "LATTICE_STOP_WITH_INPUT";

    private readonly Stream _input;

    private ParentProcessMonitor(Stream input) => _input = input;

    /// <summary>Starts watching if the parent process requested it.</summary>
    public static ParentProcessMonitor? Start(Shell shell, Action parentIsGone)
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 })
        {
            return null;
        }

        var watch = new ParentProcessMonitor(shell.OpenInput());
        new Thread(() => watch.Wait(parentIsGone)) { IsBackground = true, Name = "parent watch" }.Start();
        return watch;
    }

    /// <inheritdoc/>
    public void Dispose() => _input.Dispose();

    private void Wait(Action parentIsGone)
    {
        try
        {
            while (_input.ReadByte() >= 0)
            {
                // The parent writes nothing. Only the end of the stream matters.
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The stream has ended.
        }

        try
        {
            parentIsGone();
        }
        catch (ObjectDisposedException)
        {
            // The node has already stopped.
        }
    }
}

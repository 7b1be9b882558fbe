using System.Text;

namespace Lattice.Cli.Output;

/// <summary>
/// Buffers lines of output for files and pipes, because each write is a system call. On a terminal, each line is written at once.
/// </summary>
internal sealed class LineBuffer(Shell shell) : IAsyncDisposable
{
    private const int FlushedChars = 32 << 10;

    private readonly StringBuilder _waiting = new();

    public Task WriteLineAsync(string line)
    {
        _waiting.Append(line).Append(shell.Out.NewLine);
        return shell.IsTerminal || _waiting.Length >= FlushedChars ? FlushAsync() : Task.CompletedTask;
    }

    /// <summary>Writes the rest, also if the command fails.</summary>
    public async ValueTask DisposeAsync() => await FlushAsync();

    private async Task FlushAsync()
    {
        if (_waiting.Length > 0)
        {
            string text = _waiting.ToString();
            _waiting.Clear();
            await shell.Out.WriteAsync(text);
        }
    }
}

using System.CommandLine;
using Lattice.Cli.Commands;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

/// <summary>Runs commands in this process, with a folder in place of <c>/</c>.</summary>
internal sealed class TestShell : IDisposable
{
    private readonly StringWriter _output = new();
    private readonly StringWriter _errors = new();

    public TestFolder Root { get; } = new();

    public Shell Create() =>
        new()
        {
            Out = _output,
            Error = _errors,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths(Root.Path),
        };

    /// <summary>Returns the output of a command that succeeds.</summary>
    public async Task<(string Output, string Errors)> RunAsync(params string[] arguments)
    {
        _output.GetStringBuilder().Clear();
        _errors.GetStringBuilder().Clear();
        var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false, Error = _errors };
        int exitCode = await LatticeCommand.Create(Create()).Parse(arguments).InvokeAsync(invocation);
        Assert.True(exitCode == 0, $"{string.Join(' ', arguments)}: {_errors}");
        return (_output.ToString(), _errors.ToString());
    }

    /// <summary>Returns the message of a command that fails.</summary>
    public async Task<string> FailAsync(params string[] arguments) =>
        (await Assert.ThrowsAsync<CommandFailedException>(() => RunAsync(arguments))).Message;

    public void Dispose()
    {
        _output.Dispose();
        _errors.Dispose();
        Root.Dispose();
    }
}

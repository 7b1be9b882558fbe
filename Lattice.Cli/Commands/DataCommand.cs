using System.CommandLine;
using Lattice.Cli.Cluster;

namespace Lattice.Cli.Commands;

/// <summary>The common options that a data command has.</summary>
[Flags]
internal enum DataOptions
{
    None = 0,
    Json = 1,
    KeyBase64 = 2,
}

/// <summary>Base of the data commands: common options, and a connected client for the duration of the command.</summary>
internal sealed class DataCommand
{
    private readonly Option<string?> _config = CommonOptions.Config();
    private readonly Option<double> _timeout = CommonOptions.Timeout();
    private readonly Option<bool> _json = CommonOptions.Json();
    private readonly Option<bool> _base64 = CommonOptions.KeyBase64();
    private readonly Shell _shell;

    private DataCommand(Shell shell) => _shell = shell;

    /// <summary>Creates a command that runs with a connected client.</summary>
    public static Command Create(
        Shell shell,
        string name,
        string description,
        IReadOnlyList<Symbol> symbols,
        Func<DataInvocation, CancellationToken, Task<int>> run,
        DataOptions options = DataOptions.Json | DataOptions.KeyBase64
    )
    {
        var data = new DataCommand(shell);
        var command = new Command(name, description);
        foreach (Symbol symbol in symbols)
        {
            if (symbol is Argument argument)
            {
                command.Add(argument);
            }
            else if (symbol is Option option)
            {
                command.Add(option);
            }
        }

        if (options.HasFlag(DataOptions.Json))
        {
            command.Add(data._json);
        }

        if (options.HasFlag(DataOptions.KeyBase64))
        {
            command.Add(data._base64);
        }

        command.Add(data._timeout);
        command.Add(data._config);
        command.SetAction((parsed, cancellation) => data.RunAsync(parsed, run, cancellation));
        return command;
    }

    private async Task<int> RunAsync(
        ParseResult parsed,
        Func<DataInvocation, CancellationToken, Task<int>> run,
        CancellationToken cancellation
    )
    {
        ClusterLocation location = ClusterLocator.Of(_shell).Locate(parsed.GetValue(_config));
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(
            location,
            TimeSpan.FromSeconds(parsed.GetValue(_timeout)),
            cancellation
        );
        return await run(
            new DataInvocation(_shell, parsed, connection.Client, parsed.GetValue(_json), parsed.GetValue(_base64)),
            cancellation
        );
    }
}

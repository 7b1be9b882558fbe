using System.CommandLine;
using System.CommandLine.Parsing;
using Lattice.Cli;
using Lattice.Cli.Cluster;
using Lattice.Cli.Commands;

EmbeddedLibraries.Register();
if (args is ["start", ..] && !args.Any(a => a is "--help" or "-h" or "-?"))
{
    BatchScheduling.Enable();
    ExecutableCopy.RunFromCopy(args);
    MallocOptions.Apply();
}

TerminalModes.Preserve();
var shell = Shell.OfProcess();
if (OperatingSystem.IsWindows() && !shell.IsTerminal)
{
    // A node's log would otherwise have the code page of the console, and its other output UTF-8.
    Console.SetOut(shell.Out);
}

using var signals = new TerminationSignals();
try
{
    // '@' is valid in keys and values. It does not mark a response file.
    ParseResult parsed = LatticeCommand.Create(shell).Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
    if (UsageReport.IsNeeded(parsed))
    {
        return UsageReport.Print(shell, parsed);
    }

    if (HelpText.IsNeeded(parsed))
    {
        return HelpText.Print(shell, parsed);
    }

    if (parsed.RootCommandResult.Children.OfType<CommandResult>().Any(top => top.Command.Name is "archive" or "backup" or "restore"))
    {
        signals.HandleHangup();
    }

    var invocation = new InvocationConfiguration
    {
        Output = shell.Out,
        Error = shell.Error,
        EnableDefaultExceptionHandler = false,
        // TerminationSignals handles signals. The library's handler fails on a second one.
        ProcessTerminationTimeout = null,
    };
    shell.TokenFile = parsed.GetValue(CommonOptions.TokenFile);
    shell.Endpoints = parsed.GetValue(CommonOptions.Endpoints);
    return await parsed.InvokeAsync(invocation, signals.Requested);
}
catch (OperationCanceledException) when (signals.Requested.IsCancellationRequested)
{
    await shell.Error.WriteLineAsync("lattice: Interrupted.");
    return signals.ExitCode;
}
catch (Exception e)
{
    return FailureReport.Print(shell, e);
}

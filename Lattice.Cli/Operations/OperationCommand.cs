using System.CommandLine;
using Lattice.Grains;

namespace Lattice.Cli.Operations;

/// <summary>What a command asks of the cluster.</summary>
/// <param name="Request">The operation.</param>
/// <param name="Describe">Describes the result for the operator.</param>
/// <param name="IsAgreed">Whether the operator has confirmed it in advance (<c>--yes</c>).</param>
internal sealed record OperationCommand(OperationRequest Request, Func<OperationReport, string> Describe, bool IsAgreed = false)
{
    /// <summary>Gives a command the common options, and makes it run the operation that its arguments stand for.</summary>
    public static Command Create(Shell shell, Command command, Func<ParseResult, OperationCommand> read)
    {
        var options = new OperationOptions();
        command.SetAction((parsed, cancellation) => new OperationRunner(shell, options, parsed).RunAsync(read(parsed), cancellation));
        return options.On(command);
    }

    /// <param name="kind">The operation.</param>
    /// <param name="title">The command as the journal shows it.</param>
    public static OperationRequest NewRequest(OperationKind kind, string title) =>
        new()
        {
            Id = Guid.NewGuid(),
            Kind = kind,
            Who = Shell.Operator,
            Title = title,
        };
}

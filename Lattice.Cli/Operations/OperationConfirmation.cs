using System.Text;
using Lattice.Grains;
using Lattice.Node.Settings;

namespace Lattice.Cli.Operations;

/// <summary>Asks the operator to confirm an operation.</summary>
internal static class OperationConfirmation
{
    private const int LongestAnswer = 200;

    /// <summary>Shows the consequences and asks for confirmation.</summary>
    /// <exception cref="CommandFailedException">The operator did not confirm.</exception>
    public static void Require(Shell shell, OperationPlan plan, bool isAgreed)
    {
        shell.Error.WriteLine(plan.Warning);
        if (isAgreed)
        {
            return;
        }

        shell.Error.Write($"Type '{plan.Confirmation}' to confirm: ");
        using var input = new StreamReader(shell.OpenInput(), Encoding.UTF8);
        string? typed = BoundedInput.ReadLine(input, LongestAnswer)?.Trim();
        if (!string.Equals(typed, plan.Confirmation, StringComparison.Ordinal))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Not confirmed: expected '{plan.Confirmation}', got {(typed is null ? "nothing" : $"'{typed}'")}. Nothing was done."
            );
        }
    }
}

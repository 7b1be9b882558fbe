using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin rebalance</c>: distributes the groups evenly over the nodes and zones.</summary>
internal static class RebalanceCommand
{
    public static Command Create(Shell shell)
    {
        var dryRun = new Option<bool>("--dry-run") { Description = "Prints the moves without making them." };
        var replicas = new Option<int>("--replicas") { Description = "Changes the number of nodes that store each group." };
        var yes = new Option<bool>("--yes") { Description = "Confirms that a lower number of replicas deletes the others." };
        replicas.AcceptOnlyFromAmong("3", "5", "7");
        var options = new OperationOptions();
        Command command = options.On(
            new Command("rebalance", "Distributes the data groups and their leaders evenly over the nodes and zones, one group at a time.")
            {
                dryRun,
                replicas,
                yes,
            }
        );
        command.SetAction(
            async (parsed, cancellation) =>
            {
                int count = parsed.GetValue(replicas);
                OperationRequest request = OperationCommand.NewRequest(
                    OperationKind.Rebalance,
                    count == 0 ? "rebalance" : $"rebalance --replicas {count}"
                ) with
                {
                    Replicas = count,
                };
                var runner = new OperationRunner(shell, options, parsed);
                if (!parsed.GetValue(dryRun))
                {
                    return await runner.RunAsync(new(request, Describe, parsed.GetValue(yes)), cancellation);
                }

                OperationPlan plan = await runner.PlanAsync(request, cancellation);
                shell.Out.WriteLine(Describe(plan.Moves ?? [], parsed.GetValue(options.Json)));
                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static string Describe(OperationReport report) => $"The groups are balanced. Moves: {report.Facts["moves"]}.";

    private static string Describe(IReadOnlyList<GroupMove> moves, bool asJson) =>
        asJson ? JsonSerializer.Serialize(new RebalancePlanOutput(moves), CliJson.Lines.RebalancePlanOutput)
        : moves.Count == 0 ? "The groups are balanced. Nothing would move."
        : string.Join('\n', moves.Select(move => $"Would move {move}"));
}

/// <summary>JSON format of <c>lattice admin rebalance --dry-run</c>. Fields may only be added.</summary>
internal sealed record RebalancePlanOutput(IReadOnlyList<GroupMove> Moves);

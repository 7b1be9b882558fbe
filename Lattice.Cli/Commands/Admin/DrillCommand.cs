using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin drill N KIND</c>: injects a real fault into a node, so that operators can practise the recovery.</summary>
internal static class DrillCommand
{
    private static readonly string[] Kinds = ["memory", "cache", "disk", "command", "protocol", "etcd"];

    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        Argument<string> kind = new Argument<string>("KIND") { Description = string.Join(", ", Kinds) }.AcceptOnlyFromAmong(Kinds);
        var group = new Option<uint>("--group") { Description = "Raft group", DefaultValueFactory = _ => 1 };
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        var command = new Command(
            "drill",
            "Injects a real fault into a node. The node stops when it detects it. Needs [verification] allow_drills = true on the node."
        )
        {
            node,
            kind,
            group,
            config,
            timeout,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                var within = TimeSpan.FromSeconds(parsed.GetValue(timeout));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, within, cancellation);
                (int id, string fault) = (parsed.GetValue(node), parsed.GetRequiredValue(kind));
                DrillReply reply = await connection.Administration.DrillAsync(
                    id,
                    fault,
                    parsed.GetValue(group),
                    Shell.Operator,
                    cancellation
                );
                shell.Out.WriteLine(reply.Message);
                return ExitCodes.Success;
            }
        );
        return command;
    }
}

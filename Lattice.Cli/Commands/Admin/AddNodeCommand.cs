using System.CommandLine;
using System.Globalization;
using Lattice.Cli.Operations;
using Lattice.Grains;
using Lattice.Node.Settings;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin add-node ID ADDRESS</c>: adds a node, or brings a removed one back.</summary>
internal static class AddNodeCommand
{
    public static Command Create(Shell shell)
    {
        var node = new Argument<int>("ID") { Description = "Id of the node" };
        node.Validators.Add(result =>
        {
            if (
                result.Tokens.Count == 1
                && !(int.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out int id) && id > 0)
            )
            {
                result.AddError($"A node id is a whole number from 1, not '{result.Tokens[0].Value}'.");
            }
        });
        var address = new Argument<string>("ADDRESS") { Description = "Address that the other nodes connect to, host:port" };
        address.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && !HostPort.TryParse(result.Tokens[0].Value, out _, out _))
            {
                result.AddError($"An address is host:port, not '{result.Tokens[0].Value}'.");
            }
        });
        var command = new Command(
            "add-node",
            "Adds a node to all groups: first as a learner, then with a vote. Waits until it has started and caught up."
        )
        {
            node,
            address,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            (int id, string at) = (parsed.GetValue(node), parsed.GetRequiredValue(address));
            OperationRequest request = OperationCommand.NewRequest(OperationKind.AddNode, $"add-node {id} {at}") with
            {
                Node = id,
                Address = at,
            };
            return new(request, _ =>
                $"Node {id} is a voting member and has caught up. Add it to the other nodes' "
                + "configuration files, where commands look up nodes."
            );
        });
    }
}

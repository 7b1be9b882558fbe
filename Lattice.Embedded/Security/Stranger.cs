using System.Net;
using Lattice.Node.Admission;

namespace Lattice.Embedded.Security;

/// <summary>Feature of a connection from a user or a machine that a node without tokens does not serve.</summary>
/// <param name="who">Says who is at the other end.</param>
/// <param name="address">The address of that end.</param>
/// <param name="log">Gets the rejections.</param>
internal sealed class Stranger(string who, EndPoint? address, AccessLog log)
{
    /// <summary>Logs a rejection, and returns its text for the caller.</summary>
    /// <param name="what">Describes the connection or the request.</param>
    public string Reject(string what)
    {
        string why = $"without tokens, the node serves only root and its own user on its machine, and the other end is {who}";
        log.Connection(AccessReason.User, what, address, why);
        return $"The node rejected {what}: {why}. Nothing was done. Run the program as the node's user. To serve others, an operator "
            + "sets up tokens with 'lattice cert init', or sets [security] insecure = true.";
    }
}

using Lattice.Grains.Access;

namespace Lattice.Node.Admission;

/// <summary>Authorizes the calls of clients, for every port of a host. A node has it only if clients need tokens.</summary>
public interface ITokenAuthorizer
{
    /// <summary>Returns the record of a token if it is valid. Logs nothing.</summary>
    TokenRecord? FindValid(string token);

    /// <summary>Returns the client's token, even if it is revoked or has expired; null if it is missing or unknown.</summary>
    TokenRecord? Find(ClientIdentity client);

    /// <summary>Returns whether a call would be authorized. Logs nothing.</summary>
    bool Permits(ClientIdentity client, Demand demand);

    /// <summary>Authorizes a call, and logs a rejection.</summary>
    /// <param name="client">The client.</param>
    /// <param name="demand">The call.</param>
    /// <param name="bearer">Record of the token; null: the token is missing or unknown.</param>
    /// <returns>The exception for the caller; null: the call is authorized.</returns>
    AccessRefusedException? Authorize(ClientIdentity client, Demand demand, out TokenRecord? bearer);
}

using System.IO.Pipelines;
using System.Net;

namespace Lattice.Node.Calls;

/// <summary>Takes the connections of the peer channel from the host.</summary>
public interface IPeerListener
{
    /// <summary>Reads an authenticated connection after its magic number, until it ends.</summary>
    Task ServeAsync(IDuplexPipe connection, bool isGreeted, EndPoint? remote);
}

using System.IO.Pipelines;

namespace Lattice.Node.Admission;

/// <summary>Takes the connections of clients from the host.</summary>
public interface IClientListener
{
    /// <summary>Serves the requests of a connection after its magic number, until it ends.</summary>
    /// <exception cref="InvalidDataException">The client sent an invalid request.</exception>
    Task ServeAsync(IClientConnection connection);
}

/// <summary>A client's connection, as its host has accepted it.</summary>
public interface IClientConnection
{
    IDuplexPipe Transport { get; }

    CancellationToken Closed { get; }

    /// <summary>Adds the client's certificate and address to the token of its greeting.</summary>
    ClientIdentity Identify(string? token);

    /// <summary>Counts the connection for a token. Returns false if that exceeds the token's share of the port.</summary>
    bool TryClaim(string owner);

    /// <summary>Closes the connection, because the client does not read its replies.</summary>
    void CloseAsUnread();

    /// <summary>Closes the connection, because the requests and replies of all connections need too much memory.</summary>
    void CloseForMemory();

    /// <summary>Reports an unexpected exception, which has affected only one request.</summary>
    void ReportFailure(Exception failure);
}

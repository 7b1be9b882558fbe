namespace Lattice.Bench.Overload;

internal enum Verdict
{
    Completed,

    /// <summary>Rejected as overloaded, so nothing was done.</summary>
    Rejected,
    Failed,
}

/// <summary>The requests of <c>bench overload</c> in one protocol.</summary>
internal interface IFloodClient : IAsyncDisposable
{
    string Name { get; }

    /// <summary>How many requests can wait for their answers. Further ones cannot be sent.</summary>
    int MaxOpenRequests { get; }

    Task<Verdict> PutAsync(string key, string value);

    Task<Verdict> ListAsync(string prefix, int limit);

    Task<Verdict> TransferAsync(string from, string to);
}

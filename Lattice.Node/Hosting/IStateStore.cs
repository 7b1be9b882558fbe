namespace Lattice.Node.Hosting;

/// <summary>Durable state whose owner works without it: while the storage is unavailable, it keeps the state in memory.</summary>
public interface IStateStore<TContent> : IDisposable
    where TContent : class
{
    /// <summary>Error of the latest read or write; null if it succeeded.</summary>
    string? Failure { get; }

    /// <summary>Whether there may be a state that has not been read, because the storage is unavailable.</summary>
    bool MayHaveUnreadState { get; }

    /// <summary>Reads the state on the first successful call, and after another node has written it.</summary>
    /// <returns>The state; null on later calls, and if the storage is unavailable.</returns>
    Task<TContent?> ReadAsync();

    /// <summary>Makes the next read ask the storage, also after a success or a recent failure.</summary>
    void Invalidate();

    /// <summary>Writes the state if it has been read before, so that no other node's write is lost.</summary>
    /// <returns>Whether the state was written.</returns>
    Task<bool> WriteAsync(Func<TContent> content);
}

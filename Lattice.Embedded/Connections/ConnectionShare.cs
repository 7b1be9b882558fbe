using Lattice.Protocol.Requests;

namespace Lattice.Embedded.Connections;

/// <summary>Feature of a connection that counts it for the first token or user that uses it, in any protocol. Thread-safe.</summary>
/// <param name="shares">The connections of the port.</param>
/// <param name="exceeded">Reports the owner that has its share.</param>
/// <param name="abort">Closes the connection.</param>
internal sealed class ConnectionShare(FairShare shares, Action<string> exceeded, Action abort) : IDisposable
{
    private readonly Lock _gate = new();
    private volatile string? _owner;
    private bool _hasEnded;

    public bool IsClaimed => _owner is not null;

    /// <summary>Returns false if the connection exceeds the share of its owner. The caller has to end it then.</summary>
    public bool TryClaim(string owner)
    {
        if (IsClaimed)
        {
            return true;
        }

        lock (_gate)
        {
            if (IsClaimed || _hasEnded)
            {
                return !_hasEnded;
            }

            if (shares.TryTake(owner))
            {
                _owner = owner;
                return true;
            }

            _hasEnded = true;
        }

        exceeded(owner);
        return false;
    }

    /// <summary>Like <see cref="TryClaim"/>, but closes the connection. As with a full port, the client then tries another node.</summary>
    public bool ClaimOrClose(string owner)
    {
        if (TryClaim(owner))
        {
            return true;
        }

        abort();
        return false;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (!_hasEnded && _owner is not null)
            {
                shares.Release(_owner);
            }

            _hasEnded = true;
        }
    }
}

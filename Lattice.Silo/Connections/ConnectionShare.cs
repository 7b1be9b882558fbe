using Lattice.Grains.Requests;

namespace Lattice.Silo.Connections;

/// <summary>Feature of a connection that counts it for the first token or user that uses it, in any protocol. Thread-safe.</summary>
/// <param name="shares">The connections of the port.</param>
/// <param name="close">Closes the connection. As with a full port, the client then tries another node.</param>
internal sealed class ConnectionShare(FairShare shares, Action close) : IDisposable
{
    private readonly Lock _gate = new();
    private volatile string? _owner;
    private bool _hasEnded;

    /// <summary>Returns false, and closes the connection, if it exceeds the share of its owner.</summary>
    public bool TryClaim(string owner)
    {
        if (_owner is not null)
        {
            return true;
        }

        lock (_gate)
        {
            if (_owner is not null || _hasEnded)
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

        close();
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

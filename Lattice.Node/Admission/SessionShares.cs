using Lattice.Core.Commands;
using Lattice.Node.Hosting;

namespace Lattice.Node.Admission;

/// <summary>
/// Limits how many sessions a token uses in a group within a period. A new session replaces the one that has been idle longest, so a
/// flood of them would remove the session of a write that another application is just repeating. Thread-safe.
/// </summary>
/// <param name="share">Sessions of one token in one group, on this node.</param>
/// <param name="time">The clock.</param>
internal sealed class SessionShares(int share, TimeProvider time)
{
    // The default time for which a client repeats a write.
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Token, uint Group), HashSet<UInt128>> _used = [];
    private long _beganAt = time.GetTimestamp();

    /// <summary>Over all nodes, a token may use three quarters of the sessions that a group remembers.</summary>
    public static SessionShares Of(NodeInfo node, TimeProvider time) =>
        new(new StateLimits().MaxSessions * 3 / 4 / node.Addresses.Count, time);

    /// <summary>Returns whether a write batch may go on.</summary>
    public bool TryUse(string token, uint group, ReadOnlySpan<byte> batch)
    {
        UInt128 client = RetrySafety.ClientOf(batch);
        if (client == UInt128.Zero)
        {
            return true;
        }

        lock (_gate)
        {
            if (time.GetElapsedTime(_beganAt) >= Period)
            {
                _used.Clear();
                _beganAt = time.GetTimestamp();
            }

            if (!_used.TryGetValue((token, group), out HashSet<UInt128>? sessions))
            {
                _used.Add((token, group), sessions = []);
            }

            return sessions.Contains(client) || (sessions.Count < share && sessions.Add(client));
        }
    }
}

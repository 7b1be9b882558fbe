using System.Collections.Concurrent;
using Lattice.Node.Hosting;

namespace Lattice.Node.Peers;

/// <summary>
/// Tells a second process with the id of a running node from a node that has moved. The second one would take the first one's place in all
/// groups, and have its silo declared dead.
/// </summary>
internal sealed class DuplicateNodes(PeerDirectory peers, PeerLinks links, TimeProvider time)
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(1);

    // A rejected node tries again within seconds.
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<int, (string Problem, long At)> _rejected = new();

    /// <summary>Describes the processes that were rejected recently.</summary>
    public IEnumerable<string> Problems => _rejected.Values.Where(r => time.GetElapsedTime(r.At) < Remembered).Select(r => r.Problem);

    /// <summary>Returns why a greeting is rejected; null if no other process answers as that node.</summary>
    internal async ValueTask<string?> CheckAsync(PeerGreeting greeting)
    {
        if (links.Find(greeting.From)?.Alive != true)
        {
            return null;
        }

        string? running = peers.Known.FirstOrDefault(peer => peer.Node == greeting.From).Address?.Endpoint.ToString();
        if (running is null || running == greeting.Address || peers.Find(greeting.From) is not { } process)
        {
            return null;
        }

        try
        {
            await process.Ping().AsTask().WaitAsync(PingTimeout, time).ConfigureAwait(false);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            return null;
        }

        string problem =
            $"Node {greeting.From} runs at {running}, and a second process with its id is rejected. "
            + $"Stop the one at {greeting.Address}, or give it another id.";
        _rejected[greeting.From] = (problem, time.GetTimestamp());
        return problem;
    }
}

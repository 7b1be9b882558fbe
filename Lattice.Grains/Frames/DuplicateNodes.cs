using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Grains.Frames;

/// <summary>
/// Tells a second process with the id of a running node from a node that has moved. The second one would take the first one's place in all
/// groups, and have its silo declared dead.
/// </summary>
/// <param name="services">Provides the directory of the peers, which depends on the connections that this class guards.</param>
/// <param name="links">Says which peers answered recently.</param>
/// <param name="time">The clock.</param>
public sealed class DuplicateNodes(IServiceProvider services, PeerLinks links, TimeProvider time)
{
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(1);

    // A rejected node tries again within seconds.
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<int, (string Problem, long At)> _rejected = new();

    /// <summary>Describes the processes that were rejected recently.</summary>
    public IEnumerable<string> Problems => _rejected.Values.Where(r => time.GetElapsedTime(r.At) < Remembered).Select(r => r.Problem);

    /// <summary>Returns why a greeting is rejected; null if no other process answers as that node.</summary>
    internal async ValueTask<string?> CheckAsync(NodeGreeting greeting)
    {
        if (links.Find(greeting.From)?.Alive != true)
        {
            return null;
        }

        PeerDirectory peers = services.GetRequiredService<PeerDirectory>();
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

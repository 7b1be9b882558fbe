using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Network;

/// <summary>
/// The network: one link per ordered pair of nodes. Messages are lost, delayed, duplicated and reordered according to the link's
/// <see cref="LinkQuality"/>. A link that is cut drops everything silently. Node 0 stands for the clients.
/// </summary>
internal sealed class SimulatedNetwork(VirtualClock clock, SeededRandom random, Coverage coverage)
{
    private readonly Dictionary<(int From, int To), Link> _links = [];
    private int _connections;

    /// <summary>Called with the sender of each message.</summary>
    public Action<int>? Sent { get; set; }

    /// <summary>Quality of all links without their own.</summary>
    public LinkQuality Default { get; set; } = new();

    /// <summary>
    /// Sends a message of the given size. <paramref name="deliver"/> is called on each arrival: never, once or, if duplicates are
    /// allowed, twice.
    /// </summary>
    public void Send(int from, int to, int bytes, bool mayDuplicate, Action deliver)
    {
        Sent?.Invoke(from);
        Link link = LinkOf(from, to);
        LinkQuality quality = link.Quality ?? Default;
        if (link.Cuts > 0 || random.Chance(quality.Loss))
        {
            coverage.Count("network: lost");
            return;
        }

        long start = Math.Max(clock.Now, link.BusyUntil);
        link.BusyUntil = start + (bytes * VirtualClock.Second / quality.Bandwidth);
        Schedule(link, quality, link.BusyUntil + quality.Delay(random), deliver);
        if (mayDuplicate && random.Chance(quality.Duplication))
        {
            coverage.Count("network: duplicated");
            Schedule(link, quality, link.BusyUntil + quality.Delay(random), deliver);
        }
    }

    /// <summary>
    /// Sends a frame between nodes. <paramref name="deliver"/> gets the received bytes and whether a bit was flipped; each
    /// duplicate may be damaged separately.
    /// </summary>
    public void SendFrame(int from, int to, byte[] frame, Action<byte[], bool> deliver) =>
        Send(from, to, frame.Length, mayDuplicate: true, () =>
        {
            LinkQuality quality = LinkOf(from, to).Quality ?? Default;
            if (!random.Chance(quality.Damage))
            {
                deliver(frame, false);
                return;
            }

            coverage.Count("network: flipped a bit in a frame");
            byte[] damaged = [.. frame];
            damaged[random.Next(damaged.Length)] ^= (byte)(1 << random.Next(8));
            deliver(damaged, true);
        });

    /// <summary>Cuts the link in this direction. Each cut must be healed separately.</summary>
    public void Cut(int from, int to) => LinkOf(from, to).Cuts++;

    /// <summary>Reverts one cut.</summary>
    public void Heal(int from, int to)
    {
        Link link = LinkOf(from, to);
        link.Cuts = Math.Max(0, link.Cuts - 1);
    }

    public bool IsCut(int from, int to) => LinkOf(from, to).Cuts > 0;

    /// <summary>Sets a link's own quality; null: the default.</summary>
    public void SetQuality(int from, int to, LinkQuality? quality) => LinkOf(from, to).Reset(quality);

    /// <summary>Heals all cuts and gives every link the default quality.</summary>
    public void HealAll()
    {
        foreach (Link link in _links.Values)
        {
            link.Cuts = 0;
            link.Reset(null);
        }
    }

    /// <summary>Loses the messages in flight, as when all processes have ended.</summary>
    public void CloseConnections()
    {
        _connections++;
        foreach (Link link in _links.Values)
        {
            link.Reset(link.Quality);
        }
    }

    private void Schedule(Link link, LinkQuality quality, long arrival, Action deliver)
    {
        if (!quality.Reorders)
        {
            arrival = Math.Max(arrival, link.LastArrival);
        }
        else if (arrival < link.LastArrival)
        {
            coverage.Count("network: overtaken");
        }

        link.LastArrival = Math.Max(arrival, link.LastArrival);
        int connection = _connections;
        clock.At(arrival, () =>
        {
            // Messages in flight are lost when the link is cut.
            if (link.Cuts == 0 && connection == _connections)
            {
                deliver();
            }
        });
    }

    private Link LinkOf(int from, int to)
    {
        if (!_links.TryGetValue((from, to), out Link? link))
        {
            _links.Add((from, to), link = new Link());
        }

        return link;
    }

    private sealed class Link
    {
        public LinkQuality? Quality { get; private set; }

        public int Cuts { get; set; }

        public long BusyUntil { get; set; }

        public long LastArrival { get; set; }

        /// <summary>Simulates a new connection, which does not wait for messages in flight on the old one.</summary>
        public void Reset(LinkQuality? quality)
        {
            Quality = quality;
            BusyUntil = 0;
            LastArrival = 0;
        }
    }
}

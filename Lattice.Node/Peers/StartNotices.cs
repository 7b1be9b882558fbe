using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Lattice.Core.Replication;

namespace Lattice.Node.Peers;

/// <summary>A node opens its ports only when its data is loaded. Until then it tells its peers, for their status. Thread-safe.</summary>
public sealed class StartNotices(MemberDirectory members, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private const int MaxBytes = 200;

    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<int, (string Step, long At)> _notices = new();

    /// <summary>Tells all peers of a starting node what it does. Never faulted: a peer may be down.</summary>
    public static Task SendAsync(NodeSettings node, string step, IPeerConnector connector, TimeProvider time)
    {
        byte[] body = [.. new byte[sizeof(int)], .. Encoding.UTF8.GetBytes(step)];
        BinaryPrimitives.WriteInt32LittleEndian(body, node.Node);
        return PeerGreeting.AskAllAsync(node, connector, PeerRequest.Starting, body, time);
    }

    /// <summary>Answers <see cref="PeerRequest.Starting"/>.</summary>
    internal Outcome Note(ReadOnlySpan<byte> body)
    {
        if (body.Length > MaxBytes || !BinaryPrimitives.TryReadInt32LittleEndian(body, out int node) || !members.Expected().Contains(node))
        {
            return Outcome.Failed(OutcomeKind.Malformed);
        }

        _notices[node] = (Encoding.UTF8.GetString(body[sizeof(int)..]), time.GetTimestamp());
        return new Outcome(OutcomeKind.Done, default, 0);
    }

    /// <summary>Returns what a node has just been doing; null if it has sent no recent notice.</summary>
    internal string? StepOf(int node) =>
        _notices.TryGetValue(node, out var last) && time.GetElapsedTime(last.At) < ValidFor ? last.Step : null;
}

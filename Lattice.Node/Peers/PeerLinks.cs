using System.Collections.Concurrent;

namespace Lattice.Node.Peers;

/// <summary>Statistics of the connections to other nodes, for status and metrics.</summary>
public sealed class PeerLinks(TimeProvider time)
{
    private readonly ConcurrentDictionary<int, Link> _links = new();

    /// <summary>Returns the link to a node; null if there is none yet.</summary>
    public Link? Find(int node) => _links.GetValueOrDefault(node);

    /// <summary>Returns the link to a node and creates it if necessary.</summary>
    public Link Of(int node) => _links.GetOrAdd(node, static (_, time) => new Link(time), time);

    /// <summary>Statistics of a connection. Thread-safe.</summary>
    public sealed class Link(TimeProvider time)
    {
        // Weight of the newest measurement in the moving average.
        private const double Weight = 0.2;

        private long _failedSends;
        private long _sentMessages;
        private long _sentBytes;
        private long _receivedFrames;
        private long _receivedBytes;
        private double _roundTripUs;

        internal long FailedSends => Interlocked.Read(ref _failedSends);

        /// <summary>Raft messages of all groups sent since the start.</summary>
        internal long SentMessages => Interlocked.Read(ref _sentMessages);

        /// <summary>Size of the sent frames in bytes.</summary>
        internal long SentBytes => Interlocked.Read(ref _sentBytes);

        internal long ReceivedFrames => Interlocked.Read(ref _receivedFrames);

        /// <summary>Size of the received frames in bytes.</summary>
        internal long ReceivedBytes => Interlocked.Read(ref _receivedBytes);

        internal RateWindow SendRate { get; } = new(time);

        internal RateWindow ReceiveRate { get; } = new(time);

        /// <summary>Moving average of the round-trip time in microseconds; 0 before the first measurement.</summary>
        public double RoundTripUs => Volatile.Read(ref _roundTripUs);

        /// <summary>Whether the latest ping succeeded.</summary>
        public bool Alive { get; private set; }

        /// <summary>Null while the peer answers, and before the first ping.</summary>
        public Silence? Silence { get; private set; }

        internal void SendFailed() => Interlocked.Increment(ref _failedSends);

        internal void Sent(int messages, int bytes)
        {
            Interlocked.Add(ref _sentMessages, messages);
            Interlocked.Add(ref _sentBytes, bytes);
            SendRate.Add(bytes);
        }

        internal void Received(int bytes)
        {
            Interlocked.Increment(ref _receivedFrames);
            Interlocked.Add(ref _receivedBytes, bytes);
            ReceiveRate.Add(bytes);
        }

        /// <summary>Records a successful ping. Not thread-safe.</summary>
        internal void RecordRoundTrip(TimeSpan roundTrip)
        {
            (Alive, Silence) = (true, null);
            double former = _roundTripUs;
            Volatile.Write(
                ref _roundTripUs,
                former == 0 ? roundTrip.TotalMicroseconds : former + (Weight * (roundTrip.TotalMicroseconds - former))
            );
        }

        /// <summary>Records a failed ping or the end of the process. The first time and the most specific cause are kept.</summary>
        public void RecordSilence(SilenceCause cause) =>
            (Alive, Silence) = (
                false,
                Silence is { } known ? known with { Cause = known.Cause > cause ? known.Cause : cause } : new(time.GetUtcNow(), cause)
            );
    }
}

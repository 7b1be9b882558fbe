using System.Collections.Concurrent;

namespace Lattice.Protocol.Streams;

/// <summary>Bounds the bytes of requests and replies that a node holds for all its clients together. Thread-safe.</summary>
/// <param name="scarceBytes">Above this, each connection gets few requests at a time, and must read its replies first.</param>
/// <param name="maxBytes">Above this, the connections that hold the most are closed.</param>
internal sealed class ConnectionMemory(long scarceBytes, long maxBytes)
{
    private readonly ConcurrentDictionary<Account, bool> _accounts = new();
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <param name="close">Closes the connection. Called at most once, on the thread pool.</param>
    public Account Open(Action close)
    {
        var account = new Account(this, close);
        _accounts[account] = true;
        return account;
    }

    private bool IsScarce => Bytes > scarceBytes;

    // The last quarter is left to the replies and watches that can no longer be rejected.
    private bool HasRoomFor(long bytes) => Bytes + bytes <= maxBytes / 4 * 3;

    private void Add(long bytes)
    {
        if (Interlocked.Add(ref _bytes, bytes) > maxBytes && bytes > 0)
        {
            _accounts.Keys.MaxBy(account => account.Bytes + account.SharedBytes)?.Evict();
        }
    }

    /// <summary>Bytes that several connections send. They count once, for as long as any of them holds them.</summary>
    public sealed class Shared(byte[] bytes)
    {
        private int _holders;

        public byte[] Bytes => bytes;

        internal int AddHolders(int change) => Interlocked.Add(ref _holders, change);
    }

    /// <summary>The share of one connection.</summary>
    public sealed class Account(ConnectionMemory memory, Action close) : IDisposable
    {
        // Later changes cannot bring this back above zero.
        private const long Closed = long.MinValue / 2;

        private long _bytes;
        private long _sharedBytes;

        public long Bytes => Volatile.Read(ref _bytes);

        public bool IsScarce => memory.IsScarce;

        internal long SharedBytes => Volatile.Read(ref _sharedBytes);

        /// <summary>Whether further bytes would bring no connection near to being closed.</summary>
        public bool HasRoomFor(long bytes) => memory.HasRoomFor(bytes);

        /// <summary>Counts shared bytes. The caller releases them, also if the connection is closed.</summary>
        public void Hold(Shared shared)
        {
            Interlocked.Add(ref _sharedBytes, shared.Bytes.Length);
            if (shared.AddHolders(1) == 1)
            {
                memory.Add(shared.Bytes.Length);
            }
        }

        public void Release(Shared shared)
        {
            Interlocked.Add(ref _sharedBytes, -shared.Bytes.Length);
            if (shared.AddHolders(-1) == 0)
            {
                memory.Add(-shared.Bytes.Length);
            }
        }

        /// <summary>Counts bytes, or releases them if the number is negative.</summary>
        public void Add(long bytes)
        {
            if (bytes != 0 && Interlocked.Add(ref _bytes, bytes) >= 0)
            {
                memory.Add(bytes);
            }
        }

        /// <summary>Releases all bytes.</summary>
        public void Dispose() => TryClose();

        internal void Evict()
        {
            if (TryClose())
            {
                ThreadPool.UnsafeQueueUserWorkItem(static close => close(), close, preferLocal: false);
            }
        }

        private bool TryClose()
        {
            long held = Interlocked.Exchange(ref _bytes, Closed);
            memory.Add(-Math.Max(held, 0));
            return memory._accounts.TryRemove(this, out _);
        }
    }
}

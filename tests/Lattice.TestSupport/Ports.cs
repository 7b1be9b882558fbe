using System.Net;
using System.Net.Sockets;

namespace Lattice.TestSupport;

/// <summary>
/// Finds free ports on loopback. Test projects run at the same time, and a port is unbound while its node is stopped. So each
/// process takes blocks of ports, and marks a block as its own by listening on its first port until it ends.
/// </summary>
public static class Ports
{
    // Below the range of ephemeral ports, so that no outgoing connection takes one of them, and apart from the default ports.
    // From 20,000 on, the Aspire integration and Orleans' TestCluster choose ports, and know nothing of the blocks.
    private const int First = 12_000;
    private const int Blocks = 80;
    private const int BlockSize = 100;

    private static readonly Lock Gate = new();
    private static readonly List<TcpListener> Marks = [];
    private static readonly Queue<int> Unused = [];

    /// <summary>An address on which a proxy can have the same port as its node. macOS has only one loopback address in IPv4.</summary>
    public static IPAddress OtherLoopback { get; } = OperatingSystem.IsMacOS() ? IPAddress.IPv6Loopback : IPAddress.Parse("127.0.0.2");

    public static int Free()
    {
        lock (Gate)
        {
            for (; ; )
            {
                if (!Unused.TryDequeue(out int port))
                {
                    TakeBlock();
                }
                else if (TryListen(port) is { } listener)
                {
                    listener.Dispose();
                    return port;
                }
            }
        }
    }

    private static void TakeBlock()
    {
        int start = Random.Shared.Next(Blocks);
        for (int i = 0; i < Blocks; i++)
        {
            int first = First + ((start + i) % Blocks * BlockSize);
            if (TryListen(first) is { } mark)
            {
                Marks.Add(mark);
                Enumerable.Range(first + 1, BlockSize - 1).ToList().ForEach(Unused.Enqueue);
                return;
            }
        }

        throw new InvalidOperationException($"All ports from {First} to {First + (Blocks * BlockSize)} are taken.");
    }

    private static TcpListener? TryListen(int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException)
        {
            listener.Dispose();
            return null;
        }
    }
}

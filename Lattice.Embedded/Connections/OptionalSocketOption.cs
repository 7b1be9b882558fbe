using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Connections;

/// <summary>Sets options without which a connection still works. Emulators, sandboxes and older systems lack some of them.</summary>
internal static partial class OptionalSocketOption
{
    private static readonly ConcurrentDictionary<(string Name, int Value), bool> Accepted = new();

    /// <summary>Sets an option if the system accepts it. A rejection is logged once in this process.</summary>
    public static void Set(Socket socket, string name, int value, ILogger logger, Action<Socket> set)
    {
        if (!Accepted.TryGetValue((name, value), out bool isAccepted))
        {
            string? rejection = FindRejection(socket.AddressFamily, set);
            isAccepted = rejection is null;
            if (Accepted.TryAdd((name, value), isAccepted) && rejection is not null)
            {
                LogRejected(logger, name, rejection);
            }
        }

        if (isAccepted)
        {
            set(socket);
        }
    }

    // Tries a spare socket, because after most errors .NET takes the socket for disconnected.
    private static string? FindRejection(AddressFamily family, Action<Socket> set)
    {
        using var spare = new Socket(family, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            set(spare);
            return null;
        }
        catch (Exception e) when (e is SocketException or PlatformNotSupportedException)
        {
            return e.Message;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The system rejects the socket option {Option}, so connections work without it: {Reason}"
    )]
    private static partial void LogRejected(ILogger logger, string option, string reason);
}

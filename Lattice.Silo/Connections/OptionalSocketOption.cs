using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Connections;

/// <summary>Sets options without which a connection still works. Emulators, sandboxes and older systems lack some of them.</summary>
internal static partial class OptionalSocketOption
{
    private static readonly ConcurrentDictionary<string, bool> Reported = new(StringComparer.Ordinal);

    /// <summary>Sets an option. Its first rejection in this process is logged.</summary>
    public static void Set(string name, ILogger logger, Action set)
    {
        try
        {
            set();
        }
        catch (Exception e) when (e is SocketException or PlatformNotSupportedException)
        {
            // Systems differ in the error that they return. If the connection is broken instead, its first read fails.
            if (Reported.TryAdd(name, true))
            {
                LogRejected(logger, name, e.Message);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The system rejects the socket option {Option}, so connections work without it: {Reason}"
    )]
    private static partial void LogRejected(ILogger logger, string option, string reason);
}

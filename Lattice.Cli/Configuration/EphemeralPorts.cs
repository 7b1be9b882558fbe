using System.Globalization;

namespace Lattice.Cli.Configuration;

/// <summary>The ports that the system gives to outgoing connections. Such a connection may hold the port of a starting node.</summary>
/// <param name="range">The first and the last one, as Linux shows them.</param>
/// <param name="reserved">The exceptions, such as <c>8080,9000-9010</c>.</param>
internal sealed class EphemeralPorts(string range, string reserved)
{
    private const string RangeOfOtherSystems = "49152 65535";

    public static EphemeralPorts OfThisMachine() =>
        new(Read("ip_local_port_range") ?? RangeOfOtherSystems, Read("ip_local_reserved_ports") ?? "");

    public bool Contain(int port) => IsIn(range, port) && !reserved.Split(',').Any(exception => IsIn(exception, port));

    public override string ToString() => string.Join(" to ", NumbersOf(range));

    private static string? Read(string setting) =>
        $"/proc/sys/net/ipv4/{setting}" is var path && File.Exists(path) ? File.ReadAllText(path) : null;

    private static bool IsIn(string bounds, int port) => NumbersOf(bounds) is [var first, ..] all && first <= port && port <= all[^1];

    private static int[] NumbersOf(string text) =>
        [
            .. text.Split(['-', ' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries)
                .Select(n => int.Parse(n, CultureInfo.InvariantCulture)),
        ];
}

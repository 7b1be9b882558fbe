using System.Collections.Concurrent;

namespace Lattice.Bench.Overload;

/// <summary>Prints why requests have failed, once for each reason.</summary>
internal static class Failures
{
    private static readonly ConcurrentDictionary<string, bool> Printed = new();

    public static Verdict Note(string reason)
    {
        if (Printed.TryAdd(string.Concat(reason.Where(letter => !char.IsAsciiDigit(letter))), true))
        {
            Console.Error.WriteLine($"A request has failed: {reason}");
        }

        return Verdict.Failed;
    }
}

using System.Text.RegularExpressions;

namespace Lattice.Node.Telemetry;

/// <summary>Values of the label <c>result</c>: the names of <see cref="ShardStatus"/> in snake case.</summary>
internal static partial class ResultNames
{
    private static readonly string[] Names =
    [
        .. Enum.GetValues<ShardStatus>().Select(status => Inner().Replace(status.ToString(), "_").ToLowerInvariant()),
    ];

    /// <summary>Number of statuses, whose values start at 0 without gaps.</summary>
    public static int Count => Names.Length;

    public static string Of(ShardStatus status) => Names[(int)status];

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])", RegexOptions.None, 1000)]
    private static partial Regex Inner();
}

using System.Globalization;
using System.Text;
using Lattice.Cli.Output;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>Formats warnings about certificates and tokens. Empty if there are none.</summary>
internal static class CredentialText
{
    /// <summary>Returns a line for each credential that expires soon, one if nodes accept different tokens, and the warnings.</summary>
    public static string Of(ClusterView view)
    {
        var text = new StringBuilder();
        List<NodeStatus> nodes = [.. view.Nodes.Select(n => n.Status).Where(n => n.Reachable)];
        foreach (
            IGrouping<ExpiringCredential, NodeStatus> found in nodes
                .SelectMany(n => n.ExpiringCredentials.Select(c => (Credential: c, Node: n)))
                .GroupBy(f => f.Credential, f => f.Node)
                .OrderBy(f => f.Key.ExpiresAt)
        )
        {
            var now = DateTimeOffset.FromUnixTimeMilliseconds(found.First().ClockMs);
            text.Append(CultureInfo.InvariantCulture, $"{Line(found.Key, now)} ({Names(found)})\n");
        }

        // A node that catches up may lack tokens of the cluster, whatever its file has.
        IEnumerable<NodeStatus> current = view.Nodes.Where(n => n.Condition != NodeCondition.CatchingUp).Select(n => n.Status);
        IGrouping<string, NodeStatus>[] tokens =
        [
            .. current.Where(n => n.Reachable && n.TokensFingerprint.Length > 0).GroupBy(n => n.TokensFingerprint),
        ];
        if (tokens.Length > 1)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"Tokens differ between {string.Join(" and ", tokens.Select(Names))}: copy the right tokens file to all nodes\n"
            );
        }

        foreach (string warning in view.SecurityWarnings)
        {
            text.Append("Security: ").Append(warning.ReplaceLineEndings(" ")).Append('\n');
        }

        return text.ToString();
    }

    private static string Line(ExpiringCredential credential, DateTimeOffset now)
    {
        TimeSpan left = credential.ExpiresAt - now;
        string when = left > TimeSpan.Zero ? $"ends in {HumanText.Duration(left)}" : $"expired {HumanText.Duration(-left)} ago";
        return $"{char.ToUpperInvariant(credential.Kind[0])}{credential.Kind[1..]} '{credential.Name}' {when}";
    }

    private static string Names(IEnumerable<NodeStatus> nodes) => $"node {string.Join(", ", nodes.Select(n => n.Node))}";
}

using System.Text;
using Lattice.Cli.Output;
using Lattice.Client.Core.Applications;
using Lattice.Silo.Records;
using Lattice.Silo.Status;

namespace Lattice.Cli.Status;

/// <summary>The lines of <c>lattice status</c> about a mirror.</summary>
internal static class MirrorText
{
    private const int LateSeconds = 60;

    public static string Of(MirrorReport mirror)
    {
        string name = ByteText.Escape(Encoding.UTF8.GetBytes(mirror.Name));
        var text = new StringBuilder($"Mirror {name}: {Duration(mirror.LagSeconds)} behind");
        text.Append(mirror.Copying ? ", copying" : "");
        text.Append(
            mirror.MatchAgeSeconds is { } age ? $", matched the cluster {Duration(age)} ago\n" : ", has not matched the cluster yet\n"
        );
        if (mirror.Differences > 0)
        {
            text.Append($"  Rows that differed at its last comparison, and were repaired: {mirror.Differences}\n");
        }

        if (mirror.KeptAsBytes > 0)
        {
            text.Append($"  Rows whose value jsonb cannot hold: {mirror.KeptAsBytes}\n");
        }

        if (mirror is { LagSeconds: >= LateSeconds, Copying: false })
        {
            text.Append("  Check the log of 'lattice mirror run'. If the mirror has ended for good, delete the record ");
            text.Append($"{MirrorHeartbeat.Folder}/{name}\n");
        }

        return text.ToString();
    }

    private static string Duration(long seconds) => HumanText.Duration(TimeSpan.FromSeconds(seconds));
}

using System.Globalization;
using System.Text;
using Lattice.Node.LifeCycle;
using Lattice.Orleans.Indexes;

namespace Lattice.Cli.Applications;

/// <summary>The role of a record in a restore or an import.</summary>
internal enum RecordRole
{
    Other,

    /// <summary>A grain state or an entry of an index. Writing one without the other makes the index wrong.</summary>
    Indexed,

    /// <summary>Membership, grain directory or the status of an index. It describes the present silos, so it is never put back.</summary>
    Live,

    /// <summary>A counter of a stream queue, see <see cref="QueuePositions"/>.</summary>
    QueuePosition,
}

/// <summary>Recognizes the records of the Orleans providers. Values count too: <c>club/members/ann</c> may be any program's key.</summary>
internal static class ApplicationRecords
{
    public const string LiveNotice =
        "Records of Orleans' membership, grain directory and index status were skipped, because they describe former silos";

    public static RecordRole RoleOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        Encoding.Latin1.GetString(key).Split('/') switch
        {
            var parts when SiloPointers.Contains(parts, value) => RecordRole.Live,
            [_, IndexKeys.PlainFolder or IndexKeys.UniqueFolder, _, _, _, .. var rest] => rest switch
            {
                ["progress"] when value.StartsWith("{\"kinds\":"u8) && value.IndexOf("\"outlived\":"u8) >= 0 => RecordRole.Live,
                ["silos", _, var silo] when SiloPointers.IsSilo(silo) => RecordRole.Live,
                _ => RecordRole.Indexed,
            },
            [_, "state", _, _, _, ..] => RecordRole.Indexed,
            [_, "streams", ['{', ..], [.., '}'], "last" or "delivered" or "base"]
                when long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _) => RecordRole.QueuePosition,
            _ => RecordRole.Other,
        };
}

using System.Globalization;
using System.Text;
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
            var parts when LeadsToSilos(parts, value) => RecordRole.Live,
            [_, IndexKeys.PlainFolder or IndexKeys.UniqueFolder, _, _, _, .. var rest] => rest switch
            {
                ["progress"] when Has(value, "{\"kinds\":"u8, "\"outlived\":"u8) => RecordRole.Live,
                ["silos", _, var silo] when IsSilo(silo) => RecordRole.Live,
                _ => RecordRole.Indexed,
            },
            [_, "state", _, _, _, ..] => RecordRole.Indexed,
            [_, "streams", ['{', ..], [.., '}'], "last" or "delivered" or "base"]
                when long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out _) => RecordRole.QueuePosition,
            _ => RecordRole.Other,
        };

    /// <summary>Whether a record is of the membership or the grain directory, by which a silo would find and call other silos.</summary>
    public static bool LeadsToSilos(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        LeadsToSilos(Encoding.Latin1.GetString(key).Split('/'), value);

    private static bool LeadsToSilos(string[] key, ReadOnlySpan<byte> value) =>
        key switch
        {
            [_, "members", _] => Has(value, "{\"format\":"u8, "\"silos\":["u8),
            [_, "directory", _, _, ..] => Has(value, "{\"grain\":"u8, "\"activation\":"u8),
            [_, "directory-cleanup", _, var silo] => IsSilo(silo),
            _ => false,
        };

    private static bool Has(ReadOnlySpan<byte> json, ReadOnlySpan<byte> start, ReadOnlySpan<byte> field) =>
        json.StartsWith(start) && json.IndexOf(field) >= 0;

    // ADDRESS:PORT@GENERATION
    private static bool IsSilo(string name) => name.Split('@') is [var endpoint, _] && System.Net.IPEndPoint.TryParse(endpoint, out _);
}

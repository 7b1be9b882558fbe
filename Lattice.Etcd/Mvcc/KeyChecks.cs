using System.Text;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Mvcc;

/// <summary>Finds the first access of a request to keys that are not permitted (<see cref="KeyCheck"/>). All branches count.</summary>
internal static class KeyChecks
{
    private const int MaxShownBytes = 100;

    public static string? Check(RequestOp request, KeyRanges readable, KeyRanges writable)
    {
        return request switch
        {
            _ when readable.IsAll && writable.IsAll => null,
            { RequestRange: { } range } => Read(range.Key, range.RangeEnd),
            { RequestPut: { } put } => Write(put.Key, ByteString.Empty, put.PrevKv),
            { RequestDeleteRange: { } delete } => Write(delete.Key, delete.RangeEnd, delete.PrevKv),
            { RequestTxn: { } txn } => txn
                .Compare.Select(compare => Read(compare.Key, compare.RangeEnd))
                .Concat(txn.Success.Concat(txn.Failure).Select(nested => Check(nested, readable, writable)))
                .FirstOrDefault(action => action is not null),
            _ => "make an unknown request",
        };

        string? Read(ByteString key, ByteString end) => Check("read", new EtcdRange(key, end), readable);

        string? Write(ByteString key, ByteString end, bool alsoReads) =>
            Check("write", new EtcdRange(key, end), writable) ?? (alsoReads ? Read(key, end) : null);
    }

    public static string? Check(string verb, EtcdRange range, KeyRanges permitted) =>
        range.IsIn(permitted) ? null
        : range.IsSingle ? $"{verb} the etcd key {Show(range.Key)}"
        : $"{verb} the etcd keys from {Show(range.Key)} to {(range.IsUnbounded ? "the last" : Show(range.End))}";

    /// <summary>Returns the beginning of a key as text for a log.</summary>
    public static string Show(ByteString key)
    {
        var text = new StringBuilder("'");
        foreach (byte next in key.Take(MaxShownBytes))
        {
            text.Append(next is >= 0x20 and < 0x7F ? $"{(char)next}" : $"\\x{next:x2}");
        }

        return text.Append(key.Length > MaxShownBytes ? "…'" : "'").ToString();
    }
}

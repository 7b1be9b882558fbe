using System.Globalization;
using System.Text;
using Lattice.Client.Core.Applications;

namespace Lattice.Client.Core.GrainData;

internal enum GrainRecordKind
{
    State,

    /// <summary>Has a journal's generation and its number of events.</summary>
    JournalHead,

    /// <summary>Has the events of one append to a journal.</summary>
    JournalAppend,

    /// <summary>Says which version of a transactional state is committed.</summary>
    TransactionHeader,

    /// <summary>A committed or prepared version of a transactional state.</summary>
    TransactionVersion,
}

/// <summary>What the key of a record says about the grain whose data it has.</summary>
/// <param name="Kind">The kind of the record.</param>
/// <param name="Name">Name of the state; null if a hash stands in the key, because that would be too long.</param>
/// <param name="Type">The grain type; empty if a hash stands in the key.</param>
/// <param name="Key">The grain's key, or else that hash.</param>
internal sealed record GrainRecord(GrainRecordKind Kind, string? Name, string Type, string Key)
{
    /// <summary>The name of all journals.</summary>
    public const string JournalName = "events";

    /// <summary>The beginning that all keys of this journal or transactional state have.</summary>
    public byte[] Owner { get; private init; } = [];

    /// <summary>Of an append: how often its journal was cleared before.</summary>
    public long Generation { get; private init; }

    /// <summary>The last version of an append, or the number of a transactional state's version.</summary>
    public long Number { get; private init; }

    /// <summary>Returns null for any other key, also for those of snapshots and of the parts of large values.</summary>
    public static GrainRecord? Of(ReadOnlySpan<byte> key) =>
        Encoding.Latin1.GetString(key).Split('/', 3) switch
        {
            [_, Folders.States, var state] => Named(GrainRecordKind.State, state),
            [_, Folders.Journals, ['{', ..]] => OfJournal(key),
            [_, Folders.Transactions, ['{', ..]] => OfTransactionalState(key),
            _ => null,
        };

    private static GrainRecord? OfJournal(ReadOnlySpan<byte> key)
    {
        GrainRecord? head = Owned(GrainRecordKind.JournalHead, key);
        string[] names = head is null ? [] : NamesAfter(head.Owner, key);
        if (names is [var generation, "events", var version] && IsNumber(generation, out long cleared) && IsNumber(version, out long last))
        {
            return head! with { Kind = GrainRecordKind.JournalAppend, Generation = cleared, Number = last };
        }

        return names is ["head"] ? head : null;
    }

    private static GrainRecord? OfTransactionalState(ReadOnlySpan<byte> key)
    {
        GrainRecord? header = Owned(GrainRecordKind.TransactionHeader, key);
        string[] names = header is null ? [] : NamesAfter(header.Owner, key);
        if (names is [var version] && IsNumber(version, out long number))
        {
            return header! with { Kind = GrainRecordKind.TransactionVersion, Number = number };
        }

        return names is ["header"] ? header : null;
    }

    /// <summary>Reads <c>SERVICE/FOLDER/{NAME/GRAIN}/</c>. The grain's key may have braces too, but no name has one.</summary>
    private static GrainRecord? Owned(GrainRecordKind kind, ReadOnlySpan<byte> key)
    {
        (int open, int close) = (key.IndexOf((byte)'{'), key.LastIndexOf("}/"u8));
        GrainRecord? named = close > open ? Named(kind, Encoding.Latin1.GetString(key[(open + 1)..close])) : null;
        return named is null ? null : named with { Owner = key[..(close + 2)].ToArray() };
    }

    private static GrainRecord? Named(GrainRecordKind kind, string bytes) =>
        Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes)).Split('/', 3) switch
        {
            [var name, var type, var key] => new GrainRecord(kind, Uri.UnescapeDataString(name), type, key),
            [{ Length: RecordKey.HashLength } hash] => new GrainRecord(kind, Name: null, Type: "", hash),
            _ => null,
        };

    private static string[] NamesAfter(byte[] owner, ReadOnlySpan<byte> key) => Encoding.Latin1.GetString(key[owner.Length..]).Split('/');

    private static bool IsNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}

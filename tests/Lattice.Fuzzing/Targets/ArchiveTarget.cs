using System.Collections.Immutable;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Node.Archiving;
using Lattice.Protocol;

namespace Lattice.Fuzzing.Targets;

/// <summary>The archive's objects, the messages that collect its entries, and sealed backups. The first byte chooses one.</summary>
internal sealed class ArchiveTarget : IFuzzTarget
{
    private const string Place = "000001/log/1";

    private static readonly ArchiveKeys Keys = new([new byte[ArchiveKeys.KeyBytes]]);

    private enum Kind : byte
    {
        PlainEnvelope,
        EncryptedEnvelope,
        Segment,
        Slices,
        Request,
        SealedFile,
    }

    public IEnumerable<byte[]> Examples()
    {
        var position = new LogPosition(5, 1);
        ArchivedEntry[] entries = [new(Group: 1, position, EntryKind.Command, "an entry"u8.ToArray(), TimeMs: 1000, Digest: 7)];
        byte[] segment = Encode(
            new Segment
            {
                CompleteMs = 1000,
                Incarnations = [3],
                Ends = ImmutableSortedDictionary<uint, LogPosition>.Empty.Add(1, position),
                Entries = entries,
            }
        );
        yield return Input(Kind.PlainEnvelope, Envelope.Seal(segment, Place, key: null, compress: true));
        yield return Input(Kind.EncryptedEnvelope, Envelope.Seal(segment, Place, Keys.Current, compress: true));
        yield return Input(Kind.Segment, segment);
        yield return Input(Kind.Slices, LogSliceCodec.Encode([new LogSlice(Group: 1, Term: 1, SliceEnd.Current, entries)]).Span);
        yield return Input(Kind.Request, new LogRequest(1000, 900, 1, [new LogCursor(1, 4, position, IsLacking: false)]).Encode());
        yield return Input(Kind.SealedFile, Seal(segment));
    }

    public bool Check(byte[] input)
    {
        if (input.Length == 0)
        {
            return false;
        }

        byte[] bytes = input[1..];
        return (Kind)input[0] switch
        {
            Kind.PlainEnvelope => Parsing.Accepts<InvalidDataException>(() => Envelope.Open(bytes, Place, keys: null)),
            Kind.EncryptedEnvelope => Parsing.Accepts<InvalidDataException>(() => Envelope.Open(bytes, Place, Keys)),
            Kind.Segment => Parsing.Accepts<InvalidDataException>(() => CheckSegment(bytes)),
            Kind.Slices => LogSliceCodec.Decode(bytes).Count > 0,
            Kind.Request => Parsing.Accepts<InvalidDataException>(() => LogRequest.Decode(bytes)),
            Kind.SealedFile => Parsing.Accepts<ArchiveException>(() => Unseal(bytes)),
            _ => false,
        };
    }

    private static void CheckSegment(byte[] bytes)
    {
        byte[] encoded = Encode(Segment.Decode(0, bytes));
        Assert.Equal(encoded, Encode(Segment.Decode(0, encoded)));
    }

    private static byte[] Seal(byte[] content)
    {
        var backup = SealedBackup.New(isEncrypted: true);
        using var file = new MemoryStream();
        file.Write(backup.Head);
        SealedFile.WritePart(file, backup.Seal(0, content, Keys));
        SealedFile.WritePart(file, backup.Seal(1, [], Keys));
        return file.ToArray();
    }

    private static void Unseal(byte[] file)
    {
        SealedBackup backup = SealedBackup.Parse([.. file.Take(SealedBackup.HeadBytes)]) ?? throw new ArchiveException("It has no head.");
        using var reader = new SealedReader(backup, SealedFile.ReadParts(new MemoryStream(file), SealedBackup.HeadBytes), Keys);
        reader.CopyTo(Stream.Null);
    }

    private static byte[] Encode(Segment segment)
    {
        var writer = new WireWriter();
        segment.WriteTo(writer);
        return writer.ToArray();
    }

    private static byte[] Input(Kind kind, ReadOnlySpan<byte> bytes) => [(byte)kind, .. bytes];
}

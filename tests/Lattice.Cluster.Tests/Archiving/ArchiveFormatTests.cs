using System.Collections.Immutable;
using CsCheck;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Protocol;

namespace Lattice.Cluster.Tests.Archiving;

/// <summary>Every flipped bit, cut or swap of an object is a clear error.</summary>
public sealed class ArchiveFormatTests
{
    private const int PartBytes = SealedBackup.PartBytes;

    private static readonly ArchiveKeys Keys = new([new byte[ArchiveKeys.KeyBytes]]);

    private static readonly Gen<Segment> Segments = Gen.Select(
        Gen.ULong,
        Gen.ULong.Array[0, 3],
        Gen.Select(Gen.UInt[0, 3], Gen.ULong, Gen.Byte.Array[0, 40], Gen.Bool).Array[0, 5],
        (completeMs, incarnations, entries) =>
            new Segment
            {
                CompleteMs = completeMs,
                Incarnations = [.. incarnations],
                Ends = entries.DistinctBy(e => e.Item1).ToImmutableSortedDictionary(e => e.Item1, e => new LogPosition(e.Item2, 1)),
                Entries =
                [
                    .. entries.Select(e => new ArchivedEntry(
                        e.Item1,
                        new LogPosition(e.Item2, 1),
                        EntryKind.Command,
                        e.Item3,
                        1,
                        e.Item4 ? 7 : null
                    )),
                ],
            }
    );

    [Fact]
    public void An_envelope_opens_only_unchanged_and_in_its_place() =>
        Gen.Select(Gen.Byte.Array[0, 60], Gen.Bool, Gen.Bool)
            .Sample(
                (content, encrypts, compresses) =>
                {
                    ArchiveKeys? keys = encrypts ? Keys : null;
                    byte[] bytes = [.. Envelope.Seal(content, "here", keys?.Current, compresses)];

                    Assert.Equal(content, Envelope.Open([.. bytes], "here", keys).ToArray());
                    Assert.Throws<InvalidDataException>(() => Envelope.Open([.. bytes], "there", keys));
                    Assert.Throws<InvalidDataException>(() => Envelope.Open([.. bytes], "here", encrypts ? null : Keys));
                    Assert.All(Flips(bytes).Concat(Cuts(bytes)).Append([.. bytes, 0]), changed =>
                        Assert.Throws<InvalidDataException>(() => Envelope.Open(changed, "here", keys))
                    );
                },
                iter: 12
            );

    /// <summary>Its envelope finds the changes that still decode.</summary>
    [Fact]
    public void A_segment_decodes_to_itself_and_a_changed_one_fails_only_as_invalid() =>
        Segments.Sample(
            segment =>
            {
                byte[] bytes = Encode(segment);

                Assert.Equal(bytes, Encode(Segment.Decode(0, bytes)));
                Assert.All(Cuts(bytes), cut => Assert.Throws<InvalidDataException>(() => Segment.Decode(0, cut)));
                Assert.All(Flips(bytes), flipped =>
                    Assert.True(Record.Exception(() => Segment.Decode(0, flipped)) is null or InvalidDataException)
                );
            },
            iter: 12
        );

    [Theory]
    [InlineData(100, true)]
    [InlineData(PartBytes, false)]
    [InlineData(2 * PartBytes, true)]
    [InlineData((2 * PartBytes) + 1, false)]
    public void A_sealed_backup_opens_only_with_all_its_parts_unchanged_and_in_order(int length, bool encrypts)
    {
        byte[] plain = new byte[length];
        new Random(length).NextBytes(plain);
        (SealedBackup backup, byte[][] parts) = Seal(plain, encrypts);
        byte[][] foreign = Seal(plain, encrypts).Parts;
        Assert.True(plain.AsSpan().SequenceEqual(Read(backup, parts)));

        Gen.Select(Gen.Int[0, parts.Length - 1], Gen.Int[0, 4], Gen.Int.NonNegative)
            .Sample(
                (part, change, position) =>
                {
                    List<byte[]> changed = [.. parts];
                    int other = (part + 1) % parts.Length;
                    switch (change)
                    {
                        case 0:
                            changed[part] = Flip(parts[part], position % (8 * parts[part].Length));
                            break;
                        case 1:
                            changed[part] = parts[part][..(position % parts[part].Length)];
                            break;
                        case 2:
                            (changed[part], changed[other]) = (parts[other], parts[part]);
                            break;
                        case 3:
                            changed[part] = foreign[part];
                            break;
                        default:
                            changed.RemoveAt(part);
                            break;
                    }

                    Assert.Throws<ArchiveException>(() => Read(backup, changed));
                },
                iter: 10,
                threads: 1
            );
    }

    [Fact]
    public void A_changed_head_opens_no_backup()
    {
        (SealedBackup backup, byte[][] parts) = Seal(new byte[100], encrypts: true);

        Assert.All(Flips(backup.Head).Concat(Cuts(backup.Head)), head =>
            Assert.Throws<ArchiveException>(() => Read(SealedBackup.Parse(head) ?? throw new ArchiveException("It is no head."), parts))
        );
    }

    private static byte[] Flip(byte[] bytes, int bit)
    {
        byte[] flipped = [.. bytes];
        flipped[bit / 8] ^= (byte)(1 << (bit % 8));
        return flipped;
    }

    private static IEnumerable<byte[]> Flips(byte[] bytes) => Enumerable.Range(0, 8 * bytes.Length).Select(bit => Flip(bytes, bit));

    private static IEnumerable<byte[]> Cuts(byte[] bytes) => Enumerable.Range(0, bytes.Length).Select(length => bytes[..length]);

    private static byte[] Encode(Segment segment)
    {
        var writer = new WireWriter();
        segment.WriteTo(writer);
        return writer.ToArray();
    }

    /// <summary>Writes the first bytes last, as a backup does.</summary>
    private static (SealedBackup Backup, byte[][] Parts) Seal(byte[] plain, bool encrypts)
    {
        var backup = SealedBackup.New(encrypts);
        var parts = new SortedDictionary<long, byte[]>();
        using var writer = new SealedWriter(backup, Keys, (number, part) => parts.Add(number, [.. part]));
        writer.Write(new byte[10]);
        writer.Write(plain.AsSpan(10));
        writer.Position = 0;
        writer.Write(plain.AsSpan(0, 10));
        writer.Complete();
        return (backup, [.. parts.Values]);
    }

    private static byte[] Read(SealedBackup backup, IEnumerable<byte[]> parts)
    {
        using var plain = new MemoryStream();
        using var reader = new SealedReader(backup, parts.Select(part => (byte[])part.Clone()), Keys);
        reader.CopyTo(plain);
        return plain.ToArray();
    }
}

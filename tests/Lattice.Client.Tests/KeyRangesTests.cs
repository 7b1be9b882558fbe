using Lattice.Protocol.Requests;

namespace Lattice.Client.Tests;

public sealed class KeyRangesTests
{
    private static readonly byte[] Letters = [0, 1, 255];

    // All keys of up to two letters, and one in each gap between them. The empty one also stands for no end.
    private static readonly byte[][] Bounds =
    [
        [],
        .. Letters.Select(a => new[] { a }),
        .. from a in Letters from b in Letters select new[] { a, b },
    ];
    private static readonly byte[][] Keys =
    [
        .. Bounds,
        .. Bounds.Select(bound => (byte[])[.. bound, 0]),
        .. Bounds.Select(bound => (byte[])[.. bound, 2]),
    ];

    [Fact]
    public void A_range_is_covered_exactly_if_each_of_its_keys_is_in_one_of_the_ranges()
    {
        var random = new Random(1);
        for (int i = 0; i < 300; i++)
        {
            (byte[], byte[])[] ranges = [.. Enumerable.Range(0, random.Next(4)).Select(_ => Next())];
            var set = new KeyRanges(ranges);

            Assert.All(Keys, key => Assert.Equal(ranges.Any(range => Has(range, key)), set.Contains(key)));
            foreach ((byte[] From, byte[] To) asked in Enumerable.Range(0, 20).Select(_ => Next()).Where(range => Has(range, range.From)))
            {
                Assert.Equal(Keys.Where(key => Has(asked, key)).All(key => set.Contains(key)), set.Covers(asked.From, asked.To));
            }
        }

        (byte[] From, byte[] To) Next() => (Bounds[random.Next(Bounds.Length)], Bounds[random.Next(Bounds.Length)]);
    }

    private static bool Has((byte[] From, byte[] To) range, byte[] key) =>
        key.AsSpan().SequenceCompareTo(range.From) >= 0 && (range.To.Length == 0 || key.AsSpan().SequenceCompareTo(range.To) < 0);
}

using System.Text;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Tests;

public sealed class PageEndsTests
{
    [Fact]
    public void The_ends_of_a_page_are_its_oldest_and_newest_keys_and_lead_to_the_next_page()
    {
        ulong[] revisions = [.. Enumerable.Range(0, 100).Select(i => (ulong)(1 + (i * 37 % 100)))];
        ScannedRecord[] records = [.. revisions.Select((revision, i) => RecordOf($"{i:D3}", revision))];

        ScanResult ends = QueryBatch.DecodeScan(PageQuery.EndsOf(QueryBatch.EncodeKeys(applied: 7, records, "next"u8)));

        Assert.Equal([1UL, 2, 3, 4, 97, 98, 99, 100], ends.Records.Select(found => found.Record.Revision).Order().ToArray());
        Assert.Equal(
            ends.Records.Select(found => found.KeyText).Order(StringComparer.Ordinal),
            ends.Records.Select(found => found.KeyText)
        );
        Assert.Equal("next"u8, ends.Next.Span);

        static ScannedRecord RecordOf(string key, ulong revision) => new(Encoding.UTF8.GetBytes(key), new(default, revision, null));
    }
}

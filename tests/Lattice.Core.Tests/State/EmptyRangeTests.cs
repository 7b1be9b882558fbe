using Lattice.Core.State;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public sealed class EmptyRangeTests
{
    [Fact]
    public void A_scan_begins_behind_the_keys_that_an_earlier_one_has_found_deleted()
    {
        var ranges = new EmptyRanges();
        ranges.Add("job/"u8, "job/5"u8);
        ranges.Add("job/5"u8, "job/8"u8);
        Assert.Equal(["job/8", "job/8", "job/9", "a"], StartsOf("job/", "job/6", "job/9", "a"));

        ranges.EndBefore(B("job/3"));

        Assert.Equal(["job/3", "job/4"], StartsOf("job/", "job/4"));

        IEnumerable<string> StartsOf(params string[] keys) => keys.Select(key => S(ranges.Skip(B(key)).ToArray()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Scans_between_random_puts_and_deletes_miss_no_record(int seed)
    {
        using var f = new StateFixture();
        var random = new Random(seed);
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        for (int step = 0; step < 1000; step++)
        {
            string key = AnyKey();
            _ = random.Next(4) == 0 && keys.Add(key) ? f.Put(key, "x") : f.Delete(keys.Remove(key) ? key : "absent");
            (string from, string to) = (AnyKey(), random.Next(4) == 0 ? "" : AnyKey());

            IEnumerable<string> expected = keys.Where(next => IsBefore(next, to is "" ? "z" : to) && !IsBefore(next, from));
            Assert.Equal(expected, f.Scan(from, to, keysOnly: step % 2 == 0).Records.Select(found => found.KeyText));
        }

        string AnyKey() => $"{random.Next(40):D2}";
        static bool IsBefore(string key, string other) => string.CompareOrdinal(key, other) < 0;
    }
}

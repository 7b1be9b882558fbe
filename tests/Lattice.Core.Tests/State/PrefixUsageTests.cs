using Lattice.Core.State;
using static Lattice.Core.Tests.State.StateFixture;

namespace Lattice.Core.Tests.State;

public sealed class PrefixUsageTests
{
    [Fact]
    public void Records_that_change_before_and_behind_the_scan_are_counted_once()
    {
        using var group = new StateFixture();
        string[] names = ["a", "a/", "a/1", "b/"];
        byte[][] prefixes = [.. names.Select(B)];
        var (random, sizes, pages) = (new Random(1), new Dictionary<string, int>(), 0);
        Change(times: 300);

        for (; !group.Machine.Usage.HasCounted(prefixes); pages++)
        {
            group.Machine.Usage.Count(prefixes, group.Machine.Records);
            Change(times: 20);
        }

        Assert.True(pages > names.Length, "Each prefix fitted in one page.");
        Assert.All(names, name =>
        {
            int[] found = [.. sizes.Where(record => record.Key.StartsWith(name, StringComparison.Ordinal)).Select(record => record.Value)];
            Assert.Equal(new RecordCount(found.Length, found.Sum(), IsComplete: true), group.Machine.Usage.Of(B(name)));
        });

        void Change(int times)
        {
            for (int i = 0; i < times; i++)
            {
                (string key, int length) = (
                    $"{"abc"[random.Next(3)]}{"/0"[random.Next(2)]}{random.Next(40)}",
                    random.Next(-20_000, 100_000)
                );
                _ = length < 0 ? group.Delete(key) : group.Put(key, new string('x', length));
                _ = length < 0 ? sizes.Remove(key) : (sizes[key] = key.Length + length) > 0;
            }
        }
    }
}

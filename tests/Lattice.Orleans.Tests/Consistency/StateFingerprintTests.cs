using System.Collections.Immutable;
using Lattice.Orleans.States;

namespace Lattice.Orleans.Tests.Consistency;

public sealed class StateFingerprintTests
{
    [Fact]
    public void States_that_can_behave_differently_have_different_fingerprints()
    {
        List<int> shared = [1];
        object?[] states =
        [
            null,
            1,
            1L,
            1.0m,
            1.00m,
            new DateTime(1, DateTimeKind.Utc),
            new DateTime(1, DateTimeKind.Local),
            new Stack<int>([1, 2]),
            new Stack<int>([2, 1]),
            new HashSet<string> { "a" },
            new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "a" },
            new List<int>[] { shared, shared },
            new List<int>[] { [1], [1] },
            new List<int>[] { [1, 1], [] },
            new NamedList { Name = "a" },
            new NamedList { Name = "b" },
        ];

        Assert.Distinct(states.Select(StateFingerprint.Of));
    }

    [Fact]
    public void The_history_of_a_collection_does_not_matter()
    {
        var used = new Dictionary<string, List<int>>(capacity: 100)
        {
            ["gone"] = [],
            ["a"] = new(capacity: 50) { 1 },
        };
        used.Remove("gone");

        Assert.Equal(StateFingerprint.Of(new Dictionary<string, List<int>> { ["a"] = [1] }), StateFingerprint.Of(used));
        Assert.Equal(StateFingerprint.Of(ImmutableHashSet.Create("a", "b")), StateFingerprint.Of(ImmutableHashSet.Create("b", "a")));
    }

    [Fact]
    public void A_long_cycle_of_objects_has_a_fingerprint() =>
        Assert.NotEqual(StateFingerprint.Of(Ring(50_000)), StateFingerprint.Of(Ring(2)));

    [Fact]
    public void A_state_with_a_delegate_has_none() =>
        Assert.Throws<NotSupportedException>(() => StateFingerprint.Of(new Lazy<int>(() => 1)));

    private static object[] Ring(int length)
    {
        object[] first = new object[1];
        first[0] = Enumerable.Range(1, length).Aggregate(first, (next, _) => [next]);
        return first;
    }

    private sealed class NamedList : List<int>
    {
        public string? Name { get; init; }
    }
}

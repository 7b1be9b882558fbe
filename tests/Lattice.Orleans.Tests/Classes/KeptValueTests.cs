using System.Collections.Immutable;
using Lattice.Orleans.Classes;
using V1 = Lattice.Orleans.Tests.Classes.Version1;
using V2 = Lattice.Orleans.Tests.Classes.Version2;
using V3 = Lattice.Orleans.Tests.Classes.Version3;
using V4 = Lattice.Orleans.Tests.Classes.Version4;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>A silo writes a state that has values for which its version has no members.</summary>
public sealed class KeptValueTests : IAsyncLifetime, IDisposable
{
    private readonly VersionedStorage _cluster = new();
    private VersionedStorage.Silo _first = null!;
    private VersionedStorage.Silo _second = null!;

    public async Task InitializeAsync()
    {
        (_first, _second) = (await _cluster.StartAsync(1), await _cluster.StartAsync(2));
        await _second.ChangeAsync<V2.Profile>(profile =>
        {
            (profile.Name, profile.Fax, profile.IsBlocked, profile.Home) = ("Ada", "555-0100", true, new("London", "N1"));
            profile.Lines =
            [
                new() { Article = "tea", Discount = 5 },
                new() { Article = "milk", IsTaxed = false },
                new() { Article = "jam" },
            ];
            profile.Saved["later"] = new() { Article = "cake", Discount = 7 };
        });
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task The_values_of_newer_members_follow_their_objects_through_several_writes()
    {
        await _first.ChangeAsync<V1.Profile>(
            profile => profile.Lines.Reverse(),
            profile => profile.Lines[2].Count = 3,
            profile => profile.Lines.Insert(0, new() { Article = "new" }),
            profile => profile.Lines.Add(profile.Saved["later"]),
            profile => profile.Saved.Clear(),
            profile => profile.Lines.RemoveAt(1)
        );

        V2.Profile read = await _second.ReadAsync<V2.Profile>();
        Assert.Equal((true, "N1"), (read.IsBlocked, read.Home.Zip));
        Assert.Equal("new 0 0 True, milk 0 0 False, tea 3 5 True, cake 0 7 True", Show(read.Lines));
    }

    [Fact]
    public async Task A_state_that_is_replaced_keeps_its_own_values_and_those_of_unchanged_copies()
    {
        await _first.ReplaceAsync<V1.Profile>("profile", Copy, Copy);

        V2.Profile read = await _second.ReadAsync<V2.Profile>();
        Assert.Equal((2, true, "N1"), (read.Points, read.IsBlocked, read.Home.Zip));
        Assert.Equal("tea 0 5 True, jam 0 0 True", Show(read.Lines));

        static V1.Profile Copy(V1.Profile profile) =>
            new()
            {
                Points = profile.Points + 1,
                Home = profile.Home,
                Lines = [.. profile.Lines.Where(line => line.Article != "milk").Select(line => new V1.Line { Article = line.Article })],
                Saved = profile.Saved,
            };
    }

    [Fact]
    public async Task A_write_fails_if_an_empty_state_replaces_one_with_a_newer_value()
    {
        Exception refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _first.ReplaceAsync<V1.Profile>("profile", _ => new())
        );

        Assert.Contains("Profile.IsBlocked, which this version lacks. This write replaces", refused.Message, StringComparison.Ordinal);
        Assert.Equal("Ada", (await _second.ReadAsync<V2.Profile>()).Name);
    }

    [Theory]
    [InlineData("changed copy", "Line.Discount")]
    [InlineData("changed struct", "Address.Zip")]
    [InlineData("moved copy", "Line.IsTaxed")]
    [InlineData("equal object at another key", "Line.Discount")]
    [InlineData("exchanged values", "Line.Discount")]
    public async Task A_write_fails_if_a_value_may_belong_to_a_new_object(string change, string member)
    {
        string before = await _cluster.ReadStoredAsync();

        Exception refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _first.ChangeAsync<V1.Profile>(profile =>
            {
                profile.Lines[0] = change == "changed copy" ? new() { Article = "tea", Count = 2 } : profile.Lines[0];
                profile.Home = change == "changed struct" ? new("Paris") : profile.Home;
                if (change == "equal object at another key")
                {
                    profile.Saved = new() { ["sooner"] = new() { Article = "cake" } };
                }

                if (change == "exchanged values")
                {
                    (profile.Lines[0], profile.Lines[1]) = (new() { Article = "milk" }, new() { Article = "tea" });
                }

                if (change == "moved copy")
                {
                    profile.Lines.RemoveAt(1);
                    profile.Saved["milk"] = new() { Article = "milk", Count = 1 };
                }
            })
        );

        Assert.Contains($"{member}, which this version lacks", refused.Message, StringComparison.Ordinal);
        Assert.Equal(before, await _cluster.ReadStoredAsync());
    }

    [Fact]
    public async Task An_object_gets_no_value_of_one_that_an_earlier_write_has_removed()
    {
        await _second.ReplaceAsync<Dictionary<string, V2.Line>>("seats", _ => new() { ["ada"] = new() { Discount = 5 } });

        await _first.ReplaceAsync<Dictionary<string, V1.Line>>(
            "seats",
            Change(seats => seats.Clear()),
            Change(seats => seats["ada"] = new())
        );

        Assert.Equal(0, (await _second.ReadAsync<Dictionary<string, V2.Line>>("seats"))["ada"].Discount);

        static Func<Dictionary<string, V1.Line>, Dictionary<string, V1.Line>> Change(Action<Dictionary<string, V1.Line>> change) =>
            seats =>
            {
                change(seats);
                return seats;
            };
    }

    [Fact]
    public async Task An_object_whose_newer_members_have_their_initial_values_can_be_replaced()
    {
        await _first.ChangeAsync<V1.Profile>(profile => profile.Lines[2] = new() { Article = "honey" });

        Assert.Equal("tea 0 5 True, milk 0 0 False, honey 0 0 True", Show((await _second.ReadAsync<V2.Profile>()).Lines));
    }

    [Fact]
    public async Task Copies_that_look_the_same_get_no_value_by_a_guess()
    {
        await _second.ChangeAsync<V2.Profile>(profile => profile.Lines = [new() { Discount = 1 }, new() { Discount = 2 }]);

        await _first.ChangeAsync<V1.Profile>(profile => profile.Lines = [new(), new()]);
        await Assert.ThrowsAsync<InvalidOperationException>(() => _first.ChangeAsync<V1.Profile>(profile => profile.Lines = [new()]));

        Assert.Equal([1, 2], (await _second.ReadAsync<V2.Profile>()).Lines.Select(line => line.Discount));
    }

    [Fact]
    public async Task A_set_whose_items_differ_only_in_a_newer_member_cannot_be_read()
    {
        V2.Address[] addresses = [new("Rome", "1"), new("Rome", "2")];
        await _second.ReplaceAsync<HashSet<V2.Address>>("set", _ => [.. addresses]);
        await _second.ReplaceAsync<ImmutableHashSet<V2.Address>>("immutable", _ => [.. addresses]);
        await _second.ReplaceAsync<Dictionary<V2.Address, int>>("keys", _ => addresses.ToDictionary(address => address, _ => 1));

        Exception[] failures =
        [
            await Assert.ThrowsAsync<InvalidOperationException>(() => _first.ReadAsync<HashSet<V1.Address>>("set")),
            await Assert.ThrowsAsync<InvalidOperationException>(() => _first.ReadAsync<ImmutableHashSet<V1.Address>>("immutable")),
            await Assert.ThrowsAsync<InvalidOperationException>(() => _first.ReadAsync<Dictionary<V1.Address, int>>("keys")),
        ];

        Assert.All(failures, failure => Assert.Contains("some would be lost", failure.Message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_newer_member_still_refers_to_an_object_that_the_earlier_version_changes(bool isRemoved)
    {
        await _second.ChangeAsync<V2.Profile>(profile => profile.Favorite = profile.Lines[0]);

        await _first.ChangeAsync<V1.Profile>(
            profile => profile.Lines[0].Count = 9,
            profile => profile.Lines.Insert(0, new()),
            profile => profile.Lines.RemoveAt(isRemoved ? 1 : 0)
        );

        V2.Profile read = await _second.ReadAsync<V2.Profile>();
        Assert.Equal(("tea 9 5 True", !isRemoved), (Show([read.Favorite!]), read.Lines.Contains(read.Favorite!)));
    }

    [Fact]
    public async Task A_kept_value_keeps_its_types_comparers_and_cycles()
    {
        var tags = new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "a" };
        await _second.ChangeAsync<V2.Profile>(profile =>
            profile.Extra = new List<object> { 1.5f, tags, tags, profile, new V2.Address("Rome") }
        );

        await _first.ChangeAsync<V1.Profile>(profile => profile.Lines.Clear(), profile => profile.Points++);

        V2.Profile read = await _second.ReadAsync<V2.Profile>();
        var extra = (List<object>)read.Extra!;
        Assert.Equal((1.5f, new V2.Address("Rome")), (extra[0], extra[4]));
        Assert.Contains("A", (HashSet<string>)extra[1]);
        Assert.Same(extra[1], extra[2]);
        Assert.Same(read, extra[3]);
    }

    [Fact]
    public async Task A_running_silo_follows_the_renames_of_a_later_version_and_gives_no_value_to_a_replaced_member()
    {
        VersionedStorage.Silo third = await _cluster.StartAsync(3);
        Assert.Null((await third.ReadAsync<V3.Profile>()).Iban);
        await third.ChangeAsync<V3.Profile>(profile => (profile.FullName, profile.Iban) = (profile.FullName + " Lovelace", "GB33"));

        await _first.ChangeAsync<V1.Profile>(profile => (profile.Name, profile.Fax) = (profile.Name + "!", profile.Fax + "1"));

        V3.Profile read = await third.ReadAsync<V3.Profile>();
        Assert.Equal(("Ada Lovelace!", "GB33", true), (read.FullName, read.Iban, read.IsBlocked));
        Assert.Equal("555-01001", (await _second.ReadAsync<V2.Profile>()).Fax);
    }

    [Fact]
    public async Task The_value_of_a_removed_member_stays_until_no_version_with_it_has_run_for_a_month()
    {
        VersionedStorage.Silo fourth = await _cluster.StartAsync(4);
        await PassAsync(days: 40, _second, fourth);
        await PassAsync(MemberHistory.DaysForRollback, fourth);
        await fourth.ChangeAsync<V4.Profile>(profile => profile.Points++);
        Assert.True((await _second.ReadAsync<V2.Profile>()).IsBlocked);

        await PassAsync(days: 1, fourth);
        await fourth.ChangeAsync<V4.Profile>(profile => profile.Points++);

        Assert.DoesNotMatch("IsBlocked|555-0100", await _cluster.ReadStoredAsync());
    }

    [Fact]
    public async Task A_member_that_is_declared_as_removed_is_dropped_at_once_and_holds_no_write_back()
    {
        VersionedStorage.Silo first = await _cluster.StartAsync(silo =>
            silo.WithVersion(1).ConfigureLatticeClass<V1.Address>(c => c.Removed("Zip"))
        );

        await first.ChangeAsync<V1.Profile>(profile => profile.Home = new("Paris"));

        V2.Profile read = await _second.ReadAsync<V2.Profile>();
        Assert.Equal((new V2.Address("Paris"), true), (read.Home, read.IsBlocked));
    }

    [Fact]
    public async Task Values_are_kept_after_a_restore_has_taken_the_classes_out_of_the_layout()
    {
        await _cluster.Lattice.DeleteAsync(ClassLayout.KeyOf("default"));
        await PassAsync(days: 100, _first);

        await _first.ChangeAsync<V1.Profile>(profile => profile.Points++);

        Assert.True((await _second.ReadAsync<V2.Profile>()).IsBlocked);
        Assert.NotNull(await _cluster.Lattice.GetAsync(ClassLayout.KeyOf("default")));
    }

    private static string Show(IEnumerable<V2.Line> lines) =>
        string.Join(", ", lines.Select(line => $"{line.Article} {line.Count} {line.Discount} {line.IsTaxed}"));

    private async Task PassAsync(int days, params VersionedStorage.Silo[] running)
    {
        _cluster.Time.Advance(TimeSpan.FromDays(days));
        foreach (VersionedStorage.Silo silo in running)
        {
            await silo.Classes.RefreshAsync(default);
        }
    }
}

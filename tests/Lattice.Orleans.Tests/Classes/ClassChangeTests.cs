using Lattice.Orleans.Classes;
using Lattice.Orleans.Tests.Layouts;
using Orleans.Configuration;
using V1 = Lattice.Orleans.Tests.Classes.Version1;
using V2 = Lattice.Orleans.Tests.Classes.Version2;
using V3 = Lattice.Orleans.Tests.Classes.Version3;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>A new version starts only if each stored value has a place in it.</summary>
[Full(Part.Applications)]
public sealed class ClassChangeTests : IAsyncLifetime, IDisposable
{
    private const string Configure = "silo.ConfigureLatticeClass<Lattice.Orleans.Tests.Classes.";

    private readonly VersionedStorage _cluster = new();
    private VersionedStorage.Silo _first = null!;

    public async Task InitializeAsync() => _first = await _cluster.StartAsync(1);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_silo_does_not_start_until_a_number_with_another_name_is_declared()
    {
        await LoneSilo.RunAsync(_cluster.Lattice, "club", silo => silo.WithVersion(1));
        ulong revision = (await _cluster.Lattice.GetAsync(ClassLayout.KeyOf("club")))!.Revision;

        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            LoneSilo.RunAsync(_cluster.Lattice, "club", silo => silo.WithClasses(3))
        );

        AssertHas(refused, Configure + """Version3.Profile>(c => c.Renamed("Name", to: "FullName").Renamed("Fax", to: "Iban"));""");
        AssertHas(refused, """(c => c.Replaced("Name", by: "FullName").Replaced("Fax", by: "Iban"));""");
        Assert.Equal(revision, (await _cluster.Lattice.GetAsync(ClassLayout.KeyOf("club")))!.Revision);
        await LoneSilo.RunAsync(_cluster.Lattice, "club", silo => silo.WithVersion(3));
    }

    [Fact]
    public async Task A_silo_does_not_start_until_a_member_that_it_removes_from_a_struct_within_a_state_is_declared()
    {
        await _cluster.Lattice.DeleteAsync(ClassLayout.KeyOf("default"));
        await _cluster.StartAsync(2);

        Exception refused = await RefusalAsync(silo => silo.WithVersion(1));

        AssertHas(refused, Configure + """Version1.Address>(c => c.Removed("Zip"));""");
        Assert.DoesNotMatch("Profile|Line", refused.Message);
        await _cluster.StartAsync(silo => silo.WithVersion(1).ConfigureLatticeClass<V1.Address>(c => c.Removed("Zip")));
    }

    [Fact]
    public async Task A_changed_copy_of_a_record_that_no_grain_declares_does_not_lose_the_value_of_a_removed_member()
    {
        VersionedStorage.Silo earlier = await _cluster.StartAsync(3);
        await earlier.ReplaceAsync<List<V3.Item>>("value", _ => [new V3.Item(1) { IsFixed = true }]);

        Task write = _first.ReplaceAsync<List<V1.Item>>("value", items => [items[0] with { Count = 2 }]);

        AssertHas(await Assert.ThrowsAsync<InvalidOperationException>(() => write), """.Removed("IsFixed")""");
    }

    [Fact]
    public async Task The_layout_remembers_the_declarations_for_later_and_earlier_versions()
    {
        await _first.ChangeAsync<V1.Profile>(profile => (profile.Name, profile.Fax) = ("Ada", "555-0100"));
        await _cluster.StartAsync(3);

        V3.Profile read = await (await _cluster.StartAsync(silo => silo.WithClasses(3))).ReadAsync<V3.Profile>();

        Assert.Equal(("Ada", null), (read.FullName, read.Iban));
        Assert.Equal("Ada", (await (await _cluster.StartAsync(1)).ReadAsync<V1.Profile>()).Name);
    }

    [Fact]
    public async Task States_that_were_stored_without_a_layout_of_classes_show_the_change_at_the_start()
    {
        await _first.ChangeAsync<V1.Profile>(profile => profile.Name = "Ada");
        await _cluster.Lattice.DeleteAsync(ClassLayout.KeyOf("default"));

        AssertHas(await RefusalAsync(silo => silo.WithClasses(3)), """.Renamed("Name", to: "FullName")""");
    }

    [Fact]
    public async Task The_parameters_of_a_record_get_no_values_of_those_that_they_replace()
    {
        await StoreAsync(new V1.Contact("Ada", "555-0100", IsTrial: true));
        AssertHas(await RefusalAsync(silo => silo.WithClasses(2)), """.Replaced("Fax", by: "Iban").Replaced("IsTrial", by: "IsAdmin")""");

        VersionedStorage.Silo second = await StartSecondAsync<V2.Contact>(c =>
            c.Replaced("Fax", by: "Iban").Replaced("IsTrial", by: "IsAdmin")
        );

        Assert.Equal(new V2.Contact("Ada"), await second.ReadAsync<V2.Contact>("value"));
        await second.ReplaceAsync<V2.Contact>("value", contact => contact with { Iban = "GB33" });
        Assert.Equal(new V1.Contact("Ada", "555-0100", IsTrial: true), await _first.ReadAsync<V1.Contact>("value"));
    }

    [Fact]
    public async Task A_member_without_an_id_is_not_renamed_unnoticed()
    {
        await StoreAsync(new V1.Note { Text = "hello" });
        AssertHas(await RefusalAsync(silo => silo.WithClasses(2)), """.Renamed("Text", to: "Body")""");

        VersionedStorage.Silo second = await StartSecondAsync<V2.Note>(c => c.Renamed("Text", to: "Body"));

        Assert.Equal("hello", (await second.ReadAsync<V2.Note>("value")).Body);
    }

    [Fact]
    public async Task A_member_of_an_enum_keeps_its_number()
    {
        await StoreAsync(new V1.Shipment(V1.Stage.Paid));

        AssertHas(await RefusalAsync(silo => silo.WithClasses(2)), "Paid had the number 1, and has 2 now");
    }

    [Fact]
    public async Task An_enum_is_known_also_where_any_object_can_stand()
    {
        await StoreAsync<List<object>>([V1.Stage.Paid]);

        AssertHas(await RefusalAsync(silo => silo.WithClasses(2)), "Paid had the number 1");
    }

    [Fact]
    public async Task A_reordered_tuple_an_enum_as_a_text_and_a_renamed_grain_interface_are_refused()
    {
        await StoreAsync(new V1.Place((52, 13)));

        Exception refused = await RefusalAsync(silo => silo.WithClasses(2));

        AssertHas(refused, "was stored as (Lat, Lon), and is (Lon, Lat) now");
        AssertHas(refused, """.Convert("Stage", """);
        AssertHas(refused, $"give it [Alias(\"{typeof(V1.IUser)}\")]");
    }

    [Fact]
    public async Task A_class_and_its_only_member_can_be_renamed_together()
    {
        await StoreAsync(new V1.Home(new("Rome")));
        AssertHas(await RefusalAsync(silo => silo.WithClasses(2)), """Location>(c => c.Renamed("Town", to: "City"));""");

        VersionedStorage.Silo second = await StartSecondAsync<V2.Location>(c => c.Renamed("Town", to: "City"));
        await second.ReplaceAsync<V2.Home>("value", home => new(new(home.Address!.City + "!")));

        Assert.Equal("Rome!", (await _first.ReadAsync<V1.Home>("value")).Address!.Town);
    }

    [Fact]
    public async Task A_renamed_member_of_an_enum_is_found_as_a_key()
    {
        await StoreAsync(new Dictionary<V1.Size, int> { [V1.Size.Lrage] = 1 });

        VersionedStorage.Silo second = await StartSecondAsync<V2.Size>(c => c.Renamed("Lrage", to: "Large"));
        await second.ReplaceAsync<Dictionary<V2.Size, int>>("value", sizes => new() { [V2.Size.Large] = sizes[V2.Size.Large] + 1 });

        Assert.Equal(2, (await _first.ReadAsync<Dictionary<V1.Size, int>>("value"))[V1.Size.Lrage]);
    }

    [Fact]
    public async Task The_number_of_a_removed_member_of_an_enum_is_not_reused_unnoticed()
    {
        await StoreAsync(V1.Size.Lrage);
        await _cluster.StartAsync(3);

        AssertHas(await RefusalAsync(silo => silo.WithVersion(4)), "Huge stands where Lrage was stored");
    }

    [Fact]
    public async Task Derived_classes_inherit_the_conversion_of_a_member_and_no_other_takes_its_place()
    {
        await StoreAsync<List<V1.Step>>([new V1.Begun(2)]);

        VersionedStorage.Silo second = await StartSecondAsync<V2.Step>(c => c.Convert("Seconds", (int seconds) => 1000 * seconds));

        Assert.Equal([new V2.Begun(2000)], await second.ReadAsync<List<V2.Step>>("value"));
        AssertHas(
            await RefusalAsync(silo => silo.WithClasses(2).ConfigureLatticeClass<V2.Step>(c => c.Convert("Note", (string note) => note))),
            "Keep all its calls"
        );
    }

    [Fact]
    public async Task An_object_of_another_derived_class_may_be_a_changed_copy()
    {
        VersionedStorage.Silo second = await _cluster.StartAsync(2);
        await StoreAsync<List<V1.Step>>([new V1.Begun(1), new V1.Ended(1)]);
        await second.ReplaceAsync<List<V2.Step>>("value", _ => [new V2.Begun(1) { Note = "urgent" }, new V2.Ended(1)]);

        Exception refused = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _first.ReplaceAsync<List<V1.Step>>("value", steps => [new V1.Ended(2), steps[1]])
        );

        AssertHas(refused, "Begun.Note");
    }

    [Fact]
    public async Task A_conversion_wraps_a_stored_list_in_a_class()
    {
        await StoreAsync<List<string>>(["Ada", "Lovelace"]);

        VersionedStorage.Silo second = await StartSecondAsync<V2.Author>(c =>
            c.ConvertFrom((List<string> names) => new(names[0], names[1]))
        );
        await second.ReplaceAsync<V2.Author>("value", author => author);

        Assert.Equal(new V2.Author("Ada", "Lovelace"), await second.ReadAsync<V2.Author>("value"));
    }

    [Fact]
    public async Task A_renamed_grain_class_does_not_begin_without_its_states_unnoticed()
    {
        const string Former = "state/profile/versioned-ProfileGrain";
        await _first.ChangeAsync<V1.Profile>(profile => profile.Name = "Ada");

        AssertHas(await RefusalAsync(RenameGrain), "give it [GrainType(\"versioned-ProfileGrain\")]");
        await _cluster.StartAsync(silo =>
            RenameGrain(silo.ConfigureLatticeClass<V1.Profile>(c => c.Replaced(Former, by: "state/profile/profile-1")))
        );

        // The attributes of the classes then name them.
        static void RenameGrain(ISiloBuilder silo) => silo.WithVersion(1).Services.RemoveAt(0);
    }

    [Fact]
    public async Task A_fix_of_an_earlier_version_starts_and_loses_no_value_of_the_later_one()
    {
        await StoreAsync<List<V1.Item>>([new(1)]);
        await (await _cluster.StartAsync(2)).ReplaceAsync<List<V2.Item>>("value", _ => [new(2, "urgent")]);

        VersionedStorage.Silo fix = await _cluster.StartAsync(3);

        AssertHas(
            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                fix.ReplaceAsync<List<V3.Item>>("value", items => [items[0] with { Count = 3 }])
            ),
            "Item.Note"
        );
    }

    [Fact]
    public async Task The_line_for_a_renumbered_member_of_an_enum_permits_no_later_move()
    {
        await StoreAsync(V1.Stage.Open);
        await StartSecondAsync<V2.Stage>(c => c.Replaced("Paid = 1", by: "Paid = 2"));

        AssertHas(await RefusalAsync(silo => silo.WithVersion(3)), "Paid had the number 2, and has 3 now");
    }

    [Fact]
    public async Task A_type_that_cannot_take_the_stored_values_needs_a_conversion_which_runs_once()
    {
        await StoreAsync(new V1.Price(350, Tax: null, ["a", "a"]));
        Exception refused = await RefusalAsync(silo => silo.WithClasses(2));
        AssertHas(refused, Configure + """Version2.Price>(c => c.Convert("Tax", (System.Int32? value) => ...));""");
        AssertHas(refused, """.Convert("Tags", (List<System.String> value) => ...)""");
        Assert.DoesNotContain("Amount", refused.Message, StringComparison.Ordinal);

        VersionedStorage.Silo second = await StartSecondAsync<V2.Price>(c =>
            c.Convert("Tax", (int? tax) => (tax ?? 19) + 1).Convert("Tags", (List<string>? tags) => tags?.ToHashSet())
        );
        await second.ReplaceAsync<V2.Price>("value", price => price);

        V2.Price read = await second.ReadAsync<V2.Price>("value");
        Assert.Equal(("350", 20, "a"), (read.Amount, read.Tax, Assert.Single(read.Tags!)));
        AssertHas(await Assert.ThrowsAsync<InvalidOperationException>(() => _first.ReadAsync<V1.Price>("value")), "lacks that conversion");
        AssertHas(await RefusalAsync(silo => silo.WithClasses(2)), "Keep all its calls of Convert");
    }

    [Fact]
    public async Task A_conversion_reads_the_whole_object_as_its_former_class()
    {
        await StoreAsync<List<V1.Author>>([new("Ada Lovelace")]);

        VersionedStorage.Silo second = await StartSecondAsync<V2.Author>(c =>
            c.ConvertFrom((V2.FormerAuthor former) => new(former.Name.Split(' ')[0], former.Name.Split(' ')[1]))
        );
        await second.ReplaceAsync<List<V2.Author>>("value", authors => [.. authors, new("Alan", "Turing")]);

        Assert.Equal([new("Ada", "Lovelace"), new("Alan", "Turing")], await second.ReadAsync<List<V2.Author>>("value"));
    }

    [Theory]
    [InlineData("Name", "Nmae", "has no stored member Nmae")]
    [InlineData("Name", "Fax", "Stored values could belong to either")]
    public async Task A_wrong_declaration_is_refused(string former, string later, string expected) =>
        AssertHas(
            await RefusalAsync(silo => silo.WithClasses(1).ConfigureLatticeClass<V1.Profile>(c => c.Renamed(former, later))),
            expected
        );

    [Fact]
    public async Task The_check_lists_what_a_build_cannot_read_exactly_and_changes_nothing()
    {
        const string Profiles = "default/state/profile/versioned-ProfileGrain/";
        await (await _cluster.StartAsync(2)).ChangeAsync<V2.Profile>(profile => profile.IsBlocked = true);
        Assert.True((await _cluster.Build(silo => silo.WithVersion(3)).Services.CheckLatticeStatesAsync()).IsExact);
        await _cluster.Lattice.PutAsync(Profiles + "bob", """{"$id":"exact","Points":"many"}""");
        await _cluster.Lattice.PutAsync(Profiles + "cy", """{"$id":"exact","Points":1}""");
        await _cluster.Lattice.PutAsync("default/state/profile/removed/1", "{}");
        string[] before = await ListAsync();

        StateReport fourth = await _cluster.Build(silo => silo.WithVersion(4)).Services.CheckLatticeStatesAsync();
        StateReport undeclared = await _cluster.Build(silo => silo.WithClasses(3)).Services.CheckLatticeStatesAsync();

        Assert.StartsWith("Exact: 1. Incomplete: 1. Unreadable: 1. Unchecked: 1. Conflicts: 0.", $"{fourth}", StringComparison.Ordinal);
        Assert.Matches("ada has values for .*Profile.IsBlocked.*\n.*bob cannot be read.*Points", $"{fourth}");
        Assert.Equal((1, false), (undeclared.Conflicts, undeclared.IsExact));
        IServiceProvider other = _cluster.Build(silo => silo.WithVersion(2).Configure<ClusterOptions>(o => o.ClusterId = "other")).Services;
        Assert.Contains("UseLatticeDataOf", $"{await other.CheckLatticeStatesAsync()}", StringComparison.Ordinal);
        Assert.Equal(before, await ListAsync());

        async Task<string[]> ListAsync() =>
            await _cluster.Lattice.ScanAsync().Select(found => $"{found.KeyText} {found.Record.Revision}").ToArrayAsync();
    }

    private static void AssertHas(Exception failure, string expected) =>
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);

    private Task StoreAsync<T>(T value) => _first.ReplaceAsync<T>("value", _ => value);

    private async Task<Exception> RefusalAsync(Action<ISiloBuilder> configure) =>
        await Assert.ThrowsAsync<OrleansConfigurationException>(() => _cluster.StartAsync(configure));

    private Task<VersionedStorage.Silo> StartSecondAsync<T>(Action<StoredClass<T>> declare) =>
        _cluster.StartAsync(silo => silo.WithClasses(2).ConfigureLatticeClass(declare));
}

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>Reads what earlier releases, or earlier versions of a class, have stored.</summary>
public sealed class FormerStateTests : ExactJsonFixture
{
    [Fact]
    public void A_record_of_version_0_5_0_is_read_as_before()
    {
        BinaryData stored = Silo.Configured.Serialize(Customer.Paying());

        Assert.Equal("True 0 trial,paid", $"{Serializer.Deserialize<Customer>(stored)}");
    }

    [Fact]
    public void A_member_whose_id_was_stored_with_another_name_needs_a_declaration()
    {
        var tags = new Box<HashSet<string>> { Value = new(StringComparer.OrdinalIgnoreCase) { "a" } };
        var customer = new BinaryData(Replace(Write(Customer.Paying()), "Balance", "Credit"));
        using var renamed = new SerializerSilo(silo =>
            silo.ConfigureLatticeClass<Customer>(c => c.Renamed("Credit", to: "Balance"))
                .ConfigureLatticeClass<Box<HashSet<string>>>(c => c.Renamed("Tags", to: "Value"))
        );
        using var replaced = new SerializerSilo(silo => silo.ConfigureLatticeClass<Customer>(c => c.Replaced("Credit", by: "Balance")));

        Exception undeclared = Assert.ThrowsAny<InvalidOperationException>(() => Serializer.Deserialize<Customer>(customer));

        Assert.Contains("Customer>(c => c.Renamed(\"Credit\", to: \"Balance\"));", undeclared.Message, StringComparison.Ordinal);
        Assert.Equal("False 100 paid", $"{renamed.CreateSerializer().Deserialize<Customer>(customer)}");
        Assert.Equal("False 0 paid", $"{replaced.CreateSerializer().Deserialize<Customer>(customer)}");
        Assert.Equal("False 0 paid", $"{Read<Customer>(Replace($"{customer}", "0,1,2", "0,7,2"))}");
        Assert.Contains(
            "A",
            renamed.CreateSerializer().Deserialize<Box<HashSet<string>>>(new(Replace(Write(tags), "Value", "Tags"))).Value!
        );
    }

    [Fact]
    public void A_parameter_of_a_record_is_found_although_a_getter_has_its_former_name_and_a_base_class_is_new()
    {
        var former = new BinaryData("""{"$id":"exact","First":"Ada","Last":"Lovelace","Age":36,"$ids":"p0,p1,0"}""");
        using var silo = new SerializerSilo(silo =>
            silo.ConfigureLatticeClass<FullName>(c =>
                c.Renamed("First", to: "Given").Renamed("Last", to: "Family").Renamed("Age", to: "Years")
            )
        );

        Assert.Equal(new FullName("Ada", "Lovelace") { Years = 36 }, silo.CreateSerializer().Deserialize<FullName>(former));
    }

    [Fact]
    public void Members_that_have_exchanged_their_ids_keep_their_values() =>
        Assert.Equal("False 100 paid", $"{Read<Customer>(Replace(Write(Customer.Paying()), "0,1,2", "1,0,2"))}");

    [Fact]
    public void A_record_of_version_0_5_0_follows_renames_and_conversions()
    {
        var stored = new BinaryData($$"""{"$id":"1","$type":"{{CustomerType}}","Credit":"2"}""");
        using var silo = new SerializerSilo(silo =>
            silo.ConfigureLatticeClass<Customer>(c =>
                c.Renamed("Credit", to: "Balance").Convert("Balance", (string euros) => 100 * long.Parse(euros, provider: null))
            )
        );

        Assert.Equal(200, silo.CreateSerializer().Deserialize<Customer>(stored).Balance);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("1.5")]
    [InlineData("1e30")]
    [InlineData("\"007\"")]
    [InlineData("\"many\"")]
    public void A_value_that_its_member_cannot_hold_fails_the_read(string stored)
    {
        string customer = Replace(Write(Customer.Paying()), "100", stored);

        Exception failure = Assert.Throws<InvalidOperationException>(() => Read<Customer>(customer));

        Assert.Contains("Customer.Balance is no System.Int64", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_float_is_not_rounded_from_a_double() =>
        Assert.Throws<InvalidOperationException>(() =>
            Read<Box<float>>(Replace(Write(new Box<float> { Value = 1.5f }), "1.5", "52.520008123"))
        );

    [Fact]
    public void A_key_that_is_read_as_a_number_keeps_its_text() =>
        Assert.Throws<InvalidOperationException>(() =>
            Read<Dictionary<int, int>>(Replace(Write(new Dictionary<int, int> { [7] = 1 }), "\"7", "\"007"))
        );

    [Fact]
    public void A_renamed_member_keeps_its_value_under_its_former_name()
    {
        string stored = Replace(Write(Customer.Paying()), CustomerType, "Former.Name, Former");

        Assert.Equal(100, Read<RenamedBalance>(stored).Credit);
    }

    [Theory]
    [InlineData("\"IsActive\":false,", "", "True 100 paid")]
    [InlineData("\"Balance\":100", "\"#_balance\":\"100\",\"Removed\":{}", "False 100 paid")]
    [InlineData("List`1", "HashSet`1", "False 100 paid")]
    [InlineData(CustomerType, "Former.Name, Former", "False 100 paid")]
    public void A_state_of_an_earlier_version_of_its_class_is_read(string present, string former, string expected)
    {
        Assert.Equal(expected, $"{Read<Customer>(Replace(Write(Customer.Paying()), present, former))}");
    }

    [Fact]
    public void An_object_is_found_after_the_member_that_contained_it_was_removed()
    {
        var shared = Customer.Paying();

        string stored = Replace(Write((shared, shared)), "\"Item1\"", "\"Removed\"");

        Assert.Equal("False 100 paid", $"{Read<(Customer, Customer)>(stored).Item2}");
    }

    [Fact]
    public void A_renamed_class_is_found_by_its_alias_where_another_type_is_declared()
    {
        List<object> events = [Customer.Paying(), new List<Customer> { Customer.Paying() }];

        List<object> read = Read<List<object>>(Replace(Write(events), CustomerType, "Former.Name, Former"));

        Assert.Equal(["False 100 paid", "False 100 paid"], [$"{read[0]}", $"{((List<Customer>)read[1])[0]}"]);
    }

    [Fact]
    public void A_renamed_class_is_found_in_a_record_of_version_0_5_0()
    {
        string stored = Silo.Configured.Serialize<List<Customer>>([new Customer { Roles = ["kept"] }]).ToString();
        string untyped = Silo.Configured.Serialize<List<object>>([new Customer()]).ToString();

        Assert.Contains("kept", Read<List<Customer>>(Replace(stored, CustomerType, "Former.Name, Former"))[0].Roles);
        Assert.IsType<Customer>(Read<List<object>>(Replace(untyped, CustomerType, "test.customer, Former"))[0]);
        Exception unknown = Assert.ThrowsAny<Exception>(() => Read<List<object>>(Replace(untyped, CustomerType, "Former.Name, Former")));
        Assert.Contains("[Alias] with its former namespace and name", unknown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_or_unrelated_class_is_not_read_as_the_declared_one()
    {
        var derived = new Box<BaseClass<int>> { Value = new DerivedClass<int>(1) };
        string ofNewVersion = Replace(Replace(Write(derived), "DerivedClass", "NewClass"), "test.derived", "test.new");
        string unrelated = Replace(Write(Customer.Paying()), CustomerType, "Former.Name, Former");

        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => Read<Box<BaseClass<int>>>(ofNewVersion));
        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => Read<Friend>(unrelated));
        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => Read<Friend>(Write(Customer.Paying())));
    }
}

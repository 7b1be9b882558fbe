using Lattice.Orleans.Connections;
using Lattice.Orleans.Serializers;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>A stored value that the class has no member for.</summary>
public sealed class DroppedMemberTests : IDisposable
{
    private readonly SerializerSilo _silo = new();

    public void Dispose() => _silo.Dispose();

    [Theory]
    [InlineData("""{"Value":{"Credit":100}}""", 1)]
    [InlineData("""{"Value":{"Credit":0,"Note":null,"Tags":[]}}""", 0)]
    public async Task A_silo_with_a_chosen_serializer_warns_once_of_a_value_that_the_next_write_drops(string stored, int warnings)
    {
        StateSerializer serializer = _silo.CreateSerializer(new Layouts.PlainJson());

        await serializer.LoadAsync<Box<Customer>>(new BinaryData(stored), default);
        await serializer.LoadAsync<Box<Customer>>(new BinaryData(stored), default);

        Assert.Equal(warnings, Warnings().Count(text => text.Contains(".Value.Credit, but its class", StringComparison.Ordinal)));
        Assert.Equal(warnings, _silo.Log.Entries.Count(entry => entry.Contains("drops the value", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("""{"$id":"1","Value":{"$id":"2","Credit":100}}""")]
    [InlineData("""{"$id":"exact","Value":{"$id":"1","Credit":100,"$ids":"7"},"$ids":"0"}""")]
    [InlineData("""{"$id":"exact","Former":{"$id":"1","Credit":100}}""")]
    public async Task The_default_serializer_keeps_the_value_of_a_member_that_no_known_version_has(string stored)
    {
        StateSerializer serializer = _silo.CreateSerializer();

        (Box<Customer> state, _) = await serializer.LoadAsync<Box<Customer>>(new BinaryData(stored), default);

        Assert.Contains("\"Credit\":100", $"{serializer.Serialize(state)}", StringComparison.Ordinal);
        Assert.Empty(Warnings());
    }

    [Fact]
    public void A_class_between_two_others_does_not_get_the_value_of_the_former_base_class()
    {
        const string Stored = """{"$id":"exact","Removed":"x","$ids":"0@1/2"}""";

        Assert.Null(_silo.CreateSerializer().Deserialize<Leaf>(new BinaryData(Stored)).Inserted);
        Assert.EndsWith("\"$ids\":\"0@1/3\"}", _silo.CreateSerializer().Serialize(new Leaf()).ToString(), StringComparison.Ordinal);
    }

    private string[] Warnings() => _silo.Services.GetRequiredService<SiloWarnings>().Texts ?? [];

    [GenerateSerializer, Alias("test.dropped-root")]
    internal class Root;

    [GenerateSerializer, Alias("test.dropped-middle")]
    internal class Middle : Root
    {
        [Id(0)]
        public string? Inserted { get; set; }
    }

    [GenerateSerializer, Alias("test.dropped-leaf")]
    internal sealed class Leaf : Middle;
}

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
    [InlineData("""{"$id":"1","Value":{"$id":"2","Credit":100}}""", false)]
    [InlineData("""{"$id":"exact","Value":{"$id":"1","Credit":100,"$ids":"7"},"$ids":"0"}""", false)]
    [InlineData("""{"$id":"exact","Former":{"$id":"1","Credit":100},"$ids":"0"}""", false, "Former")]
    [InlineData("""{"Value":{"Credit":100}}""", true)]
    public void A_silo_warns_once_of_a_value_that_the_next_write_drops(string stored, bool isChosen, string owner = "Value")
    {
        StateSerializer serializer = _silo.CreateSerializer(isChosen ? new Layouts.PlainJson() : null);

        serializer.Deserialize<Box<Customer>>(new BinaryData(stored));
        serializer.Deserialize<Box<Customer>>(new BinaryData(stored));

        Assert.Contains($"has a value for Box`1.{owner}.Credit,", Assert.Single(Warnings()), StringComparison.Ordinal);
        Assert.Single(_silo.Log.Entries, entry => entry.Contains("so the value is dropped", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"$id":"exact","Credit":100,"$ids":"1"}""")]
    [InlineData("""{"$id":"exact","#_balance":100}""")]
    [InlineData("""{"$id":"1","Credit":0,"Note":null,"Tags":[]}""")]
    public void A_member_that_is_found_or_empty_causes_no_warning(string stored)
    {
        _silo.CreateSerializer().Deserialize<Customer>(new BinaryData(stored));

        Assert.Empty(Warnings());
    }

    [Fact]
    public void A_class_between_two_others_does_not_get_the_value_of_the_former_base_class()
    {
        const string Stored = """{"$id":"exact","Removed":"x","$ids":"0@1/2"}""";

        Assert.Null(_silo.CreateSerializer().Deserialize<Leaf>(new BinaryData(Stored)).Inserted);
        Assert.Contains("Leaf.Removed", Assert.Single(Warnings()), StringComparison.Ordinal);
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

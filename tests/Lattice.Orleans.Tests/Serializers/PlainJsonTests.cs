using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Lattice.Orleans.Tests.Serializers;

[GenerateSerializer]
[Alias("test.plain-payment")]
public class PlainPayment
{
    [Id(0)]
    public int Cents { get; set; }
}

[GenerateSerializer]
[Alias("test.plain-card")]
public sealed class PlainCard : PlainPayment;

[GenerateSerializer]
[Alias("test.plain-state")]
public sealed class PlainState
{
    [Id(0)]
    private readonly int _secret = 7;

    [Id(1)]
    public List<PlainPayment> Payments { get; init; } = [];

    [Id(2)]
    public Dictionary<string, string> Tags { get; init; } = [];

    [Id(3)]
    public byte[] Photo { get; init; } = [];

    [Id(4)]
    public PlainState? Self { get; set; }

    public override string ToString() => $"{_secret}";
}

/// <summary>What the mirror and the commands make of the states that the storage writes.</summary>
[Collection(LatticeCluster.Name)]
public sealed class PlainJsonTests(LatticeFixture lattice)
{
    [Fact]
    public async Task A_stored_state_loses_its_metadata_and_keeps_its_data()
    {
        string service = LatticeFixture.NewService();
        using IHost silo = lattice.BuildSilo(builder => builder.AddLatticeGrainStorage("plain"), service);
        var cash = new PlainPayment { Cents = 1 };
        var state = new PlainState
        {
            Payments = [cash, new PlainCard { Cents = 2 }, cash],
            Tags =
            {
                ["$id"] = "a",
                ["#b"] = "",
                ["$ids"] = "c",
            },
            Photo = [1],
        };
        state.Self = state;
        await silo
            .Services.GetRequiredKeyedService<IGrainStorage>("plain")
            .WriteStateAsync("s", GrainId.Create("user", "1"), new GrainState<PlainState>(state));

        ReadOnlyMemory<byte> stored = StateValue.StateOf((await lattice.Client.GetAsync($"{service}/state/s/user/1"))!.Value)!.Value;

        string payments = $$"""[{"Cents":1},{"$type":"{{typeof(PlainCard)}}","Cents":2},{"Cents":1}]""";
        Assert.Equal(
            $$"""{"Payments":{{payments}},"Tags":{"$id":"a","#b":"","$ids":"c"},"Photo":"AQ==","Self":null,"_secret":7}""",
            Encoding.UTF8.GetString(PlainJson.Of(stored).Json!)
        );
    }

    [Theory]
    [InlineData("""{"$id":"1","$type":"A, B","L":{"$type":"System.Int32[], C","$values":[1]}}""", """{"L":[1]}""")]
    [InlineData("""{"$id":"1","$type":"card","L":{"$id":"2","$values":[]},"M":{"$ref":"2"}}""", """{"$type":"card","L":[],"M":[]}""")]
    [InlineData("""{"a":{"$id":"1","$values":[],"#b":1}}""", """{"a":{"$id":"1","$values":[],"#b":1}}""")]
    [InlineData("""{"$id":"1","a":{"$ref":"9"}}""", null)]
    [InlineData("no JSON", null)]
    public void The_JSON_of_other_serializers_is_read_too(string stored, string? plain)
    {
        byte[]? json = PlainJson.Of(Encoding.UTF8.GetBytes(stored)).Json;

        Assert.Equal(plain, json is null ? null : Encoding.UTF8.GetString(json));
    }

    [Fact]
    public void References_that_multiply_a_state_end_at_a_limit()
    {
        IEnumerable<string> doubled = Enumerable
            .Range(1, 60)
            .Select(n => $$""","a{{n}}":{"$id":"{{n}}","l":{"$ref":"{{n - 1}}"},"r":{"$ref":"{{n - 1}}"} }""");
        string stored = $$"""{"$id":"root","a0":{"$id":"0","text":"{{new string('x', 10_000)}}"}{{string.Concat(doubled)}} }""";

        Assert.Null(PlainJson.Of(Encoding.UTF8.GetBytes(stored)).Json);
    }
}

using System.Collections.ObjectModel;
using Lattice.Orleans.Tests.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Tests.Released;

[GenerateSerializer, Alias("test.released-tags")]
public sealed class ReleasedTags : Collection<string>
{
    [Id(0)]
    public string? Title { get; set; }
}

/// <summary>Has a member for each part of exact JSON. Its names and ids are stored, so they must not change.</summary>
[GenerateSerializer, Alias("test.released-state")]
public sealed class ReleasedState(int version)
{
    [Id(0)]
    private readonly int _version = version;

    [Id(1)]
    public Customer? Customer { get; set; }

    [Id(2)]
    public string? Cleared { get; set; } = "initial";

    [Id(3)]
    public HashSet<string> Roles { get; set; } = [];

    [Id(4)]
    public Dictionary<GrainId, int> ByGrain { get; set; } = [];

    [Id(5)]
    public List<object> Untyped { get; set; } = [];

    [Id(6)]
    public Friend? Friend { get; set; }

    [Id(7)]
    public ReleasedTags Tags { get; set; } = [];

    public int GetVersion() => _version;
}

/// <summary>The file <c>VERSION-states.jsonl</c> has states in exact JSON, with all that Orleans' default serializer would lose.</summary>
public sealed class ReleasedStatesTests : IDisposable
{
    private static readonly FullName Name = new("Ada", "Lovelace") { Years = 36, Changes = 2 };

    private readonly SerializerSilo _silo = new();

    public void Dispose() => _silo.Dispose();

    [Theory]
    [InlineData("0.6.0")]
    public async Task States_of_a_release_come_back_exactly(string version)
    {
        var file = new RecordsFile(version, "-states");
        if (!file.Exists)
        {
            await CreateAsync(file);
            Assert.Fail($"The states of version {version} were missing, and have been created. Commit them.");
        }

        await file.LoadIntoAsync(_silo.Lattice);
        ReleasedState state = await ReadAsync<ReleasedState>("object");
        HashSet<string> collection = await ReadAsync<HashSet<string>>("collection");

        Assert.Equal((7, "False 100 paid", null), (state.GetVersion(), $"{state.Customer}", state.Cleared));
        Assert.Contains("ADMIN", state.Roles);
        Assert.Equal(3, state.ByGrain[SerializerSilo.Grain]);
        Assert.Equal([(short)5, 1.50m, DayOfWeek.Friday, Name], state.Untyped);
        Assert.Same(state.Friend, state.Friend!.Friends.Single().Friends.Single());
        Assert.Equal(("colors", "red"), (state.Tags.Title, state.Tags.Single()));
        Assert.Contains("ADMIN", collection);
    }

    private async Task CreateAsync(RecordsFile file)
    {
        var ann = new Friend { Name = "ann" };
        ann.Friends.Add(new Friend { Name = "bob", Friends = [ann] });
        var state = new ReleasedState(version: 7)
        {
            Customer = Customer.Paying(),
            Cleared = null,
            Roles = new(StringComparer.OrdinalIgnoreCase) { "admin" },
            ByGrain = { [SerializerSilo.Grain] = 3 },
            Untyped = [(short)5, 1.50m, DayOfWeek.Friday, Name],
            Friend = ann,
            Tags = ["red"],
        };
        state.Tags.Title = "colors";

        await _silo.Storage.WriteStateAsync("object", SerializerSilo.Grain, new GrainState<ReleasedState>(state));
        await _silo.Storage.WriteStateAsync("collection", SerializerSilo.Grain, new GrainState<HashSet<string>>(state.Roles));
        await file.WriteAsync(_silo.Lattice, _silo.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId);
    }

    private async Task<T> ReadAsync<T>(string name)
    {
        var stored = new GrainState<T>();
        await _silo.Storage.ReadStateAsync(name, SerializerSilo.Grain, stored);
        Assert.True(stored.RecordExists);
        return stored.State!;
    }
}

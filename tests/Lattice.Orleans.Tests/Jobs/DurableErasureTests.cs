#pragma warning disable ORLEANSEXP005 // Orleans marks all types of its journaling as experimental.
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Journaling;
using Orleans.Journaling.Json;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Jobs;

[Alias("test.notebook-grain")]
public interface INotebookGrain : IGrainWithStringKey
{
    [Alias("add")]
    Task AddAsync(string line);

    [Alias("read")]
    Task<string> ReadAsync();
}

internal sealed class NotebookGrain([FromKeyedServices("lines")] IDurableList<string> lines) : DurableGrain, INotebookGrain
{
    public async Task AddAsync(string line)
    {
        lines.Add(line);
        await WriteStateAsync();
    }

    public Task<string> ReadAsync() => Task.FromResult(string.Concat(lines));
}

[Collection(LatticeCluster.Name)]
[Full(Part.Mirror)]
public sealed class DurableErasureTests(LatticeFixture lattice)
{
    private const string Ada = "ada@example.org/{ä b}/%41";

    [Fact]
    public async Task An_erasure_removes_the_journal_of_a_durable_grain_and_its_activations_in_all_sets()
    {
        string service = LatticeFixture.NewService();
        await using TestCluster blue = await TestSilos.StartAsync(lattice.Client, service, Configure);
        await using TestCluster green = await TestSilos.StartAsync(lattice.Client, service, Configure);
        (INotebookGrain inBlue, INotebookGrain inGreen) = (
            blue.Client.GetGrain<INotebookGrain>(Ada),
            green.Client.GetGrain<INotebookGrain>(Ada)
        );
        await inBlue.AddAsync("secret");
        await blue.Client.GetGrain<INotebookGrain>("bob").AddAsync("stays");
        Assert.Equal("secret", await inGreen.ReadAsync());
        LatticeErasure erasure = blue.GetSiloServiceProvider(blue.Silos[0].SiloAddress).GetRequiredService<LatticeErasure>();

        await erasure.EraseAsync([inBlue.GetGrainId()], []);

        Assert.Equal(("", ""), (await inBlue.ReadAsync(), await inGreen.ReadAsync()));
        await Assert.ThrowsAnyAsync<Exception>(() => inGreen.AddAsync("late"));
        string?[] values = await lattice.Client.ScanPrefixAsync($"{service}/durable/").Select(found => found.Record.Text).ToArrayAsync();
        Assert.Equal(2, values.Length);
        Assert.Equal("stays", await green.Client.GetGrain<INotebookGrain>("bob").ReadAsync());
    }

    private static void Configure(ISiloBuilder silo) =>
        silo.AddLatticeJournalStorageAsDefault().UseJsonJournalFormat(new DefaultJsonTypeInfoResolver());
}

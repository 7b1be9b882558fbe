using Lattice.Client.Core.GrainData;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Orleans.Transactions;

namespace Lattice.Orleans.Tests.Consistency;

[Collection(LatticeCluster.Name)]
[Full(Part.Mirror)]
public sealed class ErasedManagerTests(LatticeFixture lattice)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _service = LatticeFixture.NewService();

    [Fact]
    public async Task A_grain_learns_from_an_erased_one_that_their_transaction_was_not_committed()
    {
        await using (TestCluster first = await StartAsync())
        {
            await first.Client.GetGrain<IPurseGrain>("ada").GiveAsync(first.Client.GetGrain<IPurseGrain>("bob"), "coin");
            await Eventually.HoldsAsync(() => ReadHeaderAsync("ada"), header => header is { Commits: [] }, Timeout, "it is confirmed");
        }

        // As if the silo had died after Bob's purse was prepared.
        string committed = (await lattice.Client.GetAsync(HeaderOf("bob")))!.Text!;
        await lattice.Client.PutAsync(HeaderOf("bob"), committed.Replace("\"Committed\":1", "\"Committed\":0", StringComparison.Ordinal));
        await using TestCluster silos = await StartAsync();
        (IPurseGrain ada, IPurseGrain bob) = (silos.Client.GetGrain<IPurseGrain>("ada"), silos.Client.GetGrain<IPurseGrain>("bob"));
        LatticeErasure erasure = silos.GetSiloServiceProvider(silos.Silos[0].SiloAddress).GetRequiredService<LatticeErasure>();

        await erasure.EraseAsync([ada.GetGrainId()], []);

        await Eventually.HoldsAsync(() => Record.ExceptionAsync(() => bob.PutAsync("own")), e => e is null, Timeout, "Bob can write");
        Assert.Contains("erased", $"{await Record.ExceptionAsync(() => ada.GiveAsync(bob, "late"))}", StringComparison.Ordinal);
        await Assert.ThrowsAsync<OrleansTransactionAbortedException>(() => bob.GiveAsync(ada, "late"));
        Assert.Equal("own", await bob.GetAsync());
        Assert.Empty(await lattice.Client.ScanPrefixAsync($"{_service}/transactions/{{purse/purse/ada}}").ToListAsync());
    }

    private string HeaderOf(string key) => $"{_service}/transactions/{{purse/purse/{key}}}/header";

    private async Task<StoredHeader?> ReadHeaderAsync(string key) =>
        TransactionalRecords.ReadHeader((await lattice.Client.GetAsync(HeaderOf(key)))!.Value);

    private Task<TestCluster> StartAsync() =>
        TestSilos.StartAsync(
            lattice.Client,
            _service,
            silo => silo.UseTransactions().AddLatticeTransactionalStateStorage("purses"),
            client => client.UseTransactions()
        );
}

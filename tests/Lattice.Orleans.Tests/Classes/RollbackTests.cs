using Lattice.Client;
using Lattice.Orleans.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>Grains of each provider move between running silos of two versions.</summary>
[Full(Part.Applications)]
public sealed class RollbackTests
{
    private readonly InMemoryLatticeClient _lattice = new();
    private int _version = 1;

    [Theory]
    [InlineData("Lattice's providers")]
    [InlineData("Orleans' providers on the grain storage")]
    public async Task Transactional_states_and_journals_keep_the_values_of_a_later_version(string providers)
    {
        await using TestCluster silos = await StartAsync(providers == "Lattice's providers");

        await DeployAsync(silos, 2);
        await SetAsync(("IsBlocked", "True"), ("Lines/0/Discount", "5"), ("Lines/1/Discount", "6"));
        await DeployAsync(silos, 1);
        await SetAsync(("Points", "1"), ("Lines/2/Count", "2"), ("Lines/0/Count", "4"), ("Points", "3"));
        await DeployAsync(silos, 2);

        Assert.Equal("True 5 6 4 2 3", Show(await Journal().ReadAsync()));
        Assert.Equal("True 5 6 4 2 3", Show(await Wallet().ReadAsync()));
        Assert.True(
            (await silos.GetSiloServiceProvider(silos.Silos[0].SiloAddress).CheckLatticeStatesAsync()) is { IsExact: true, Exact: > 1 }
        );

        IGrainFactory Grains() => silos.GetSiloServiceProvider(silos.Silos[0].SiloAddress).GetRequiredService<IGrainFactory>();

        IWalletGrain Wallet() => Grains().GetGrain<IWalletGrain>(VersionedSilos.IdOf("WalletGrain", "ada"));

        IProfileGrain Journal() => Grains().GetGrain<IProfileGrain>(VersionedSilos.IdOf("JournalGrain", "ada"));

        async Task SetAsync(params (string Path, string Value)[] changes)
        {
            foreach ((string path, string value) in changes)
            {
                await Task.WhenAll(Wallet().SetAsync(path, value), Journal().SetAsync(path, value));
            }
        }

        static string Show(Dictionary<string, string> values) =>
            string.Join(
                ' ',
                "IsBlocked Lines/0/Discount Lines/1/Discount Lines/0/Count Lines/2/Count Points"
                    .Split(' ')
                    .Select(path => values.GetValueOrDefault(path, "none"))
            );
    }

    [Fact]
    public async Task An_activation_that_migrates_between_versions_loses_no_value()
    {
        await using TestCluster silos = await StartAsync(hasOwnProviders: true);
        SiloHandle first = silos.Silos[0];
        SiloHandle otherFirst = await silos.StartAdditionalSiloAsync();
        _version = 2;
        SiloHandle second = await silos.StartAdditionalSiloAsync();
        (SiloHandle Source, SiloHandle Target)[] moves = [(second, first), (first, second), (first, otherFirst)];
        await Eventually.HoldsAsync(() => silos.Silos.All(KnowsAllSilos), OrderApplication.Timeout, "the silos know each other");
        foreach ((int key, (SiloHandle source, SiloHandle target)) in moves.Index())
        {
            GrainId grain = VersionedSilos.IdOf("ProfileGrain", $"{key}");
            await ServicesOf(second)
                .GetRequiredKeyedService<IGrainStorage>(VersionedSilos.Storage)
                .WriteStateAsync("profile", grain, new GrainState<Version2.Profile>(new() { IsBlocked = true }));
            await On(source, grain).ReadAsync();

            await silos.MigrateAsync(grain, target.SiloAddress).WaitAsync(OrderApplication.Timeout);
            await On(target, grain).SetAsync("Points", "1");

            StoredState<Version2.Profile>? stored = await ServicesOf(second)
                .GetRequiredKeyedService<LatticeGrainStates>(VersionedSilos.Storage)
                .ReadAsync<Version2.Profile>(grain);
            Assert.Equal((key, true, 1), (key, stored!.State.IsBlocked, stored.State.Points));
        }

        IServiceProvider ServicesOf(SiloHandle silo) => silos.GetSiloServiceProvider(silo.SiloAddress);

        bool KnowsAllSilos(SiloHandle silo) => ServicesOf(silo).GetRequiredService<IClusterManifestProvider>().Current.Silos.Count == 3;

        IProfileGrain On(SiloHandle silo, GrainId grain)
        {
            RequestContext.Set(IPlacementDirector.PlacementHintKey, silo.SiloAddress);
            return ServicesOf(silo).GetRequiredService<IGrainFactory>().GetGrain<IProfileGrain>(grain);
        }
    }

    private Task<TestCluster> StartAsync(bool hasOwnProviders) => TestSilos.StartAsync(_lattice, "club", silo =>
        {
            silo.WithVersion(_version).UseTransactions();
            if (hasOwnProviders)
            {
                silo.AddLatticeTransactionalStateStorage(VersionedSilos.Storage)
                    .AddLatticeLogConsistencyProvider(VersionedSilos.Storage, o => (o.SnapshotInterval, o.SnapshotVersion) = (1, "1"));
            }
            else
            {
                silo.AddStateStorageBasedLogConsistencyProvider(VersionedSilos.Storage)
                    .Services.AddKeyedSingleton<IGrainStorage>(VersionedSilos.Storage, (services, name) =>
                        new OneJournalName(services.GetRequiredKeyedService<LatticeGrainStorage>(name))
                    );
            }
        });

    private async Task DeployAsync(TestCluster silos, int version)
    {
        SiloHandle former = silos.Silos[0];
        _version = version;
        await silos.StartAdditionalSiloAsync();
        await silos.StopSiloAsync(former);
    }

    /// <summary>StateStorage names a state after the grain's class, whose namespace differs between the versions here.</summary>
    private sealed class OneJournalName(IGrainStorage storage) : IGrainStorage
    {
        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            storage.ReadStateAsync(Unify(stateName), grainId, grainState);

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            storage.WriteStateAsync(Unify(stateName), grainId, grainState);

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            storage.ClearStateAsync(Unify(stateName), grainId, grainState);

        private static string Unify(string name) => name.Replace("Version1", "Version2", StringComparison.Ordinal);
    }
}

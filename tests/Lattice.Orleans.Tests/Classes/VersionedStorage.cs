using Lattice.Client;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Tests.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Storage;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>One cluster, and the grain storages of silos in several versions. The silos pass their checks, but are not started.</summary>
internal sealed class VersionedStorage : IDisposable
{
    private static readonly GrainId Grain = VersionedSilos.IdOf("ProfileGrain", "ada");

    private readonly List<SerializerSilo> _silos = [];

    public InMemoryLatticeClient Lattice { get; } = new();

    public FakeTimeProvider Time { get; } = new();

    public SerializerSilo Build(Action<ISiloBuilder> configure)
    {
        _silos.Add(
            new SerializerSilo(
                silo => configure(silo.ConfigureServices(services => services.AddSingleton(new ProviderClock(Time)))),
                Lattice
            )
        );
        return _silos[^1];
    }

    public Task<Silo> StartAsync(int version) => StartAsync(silo => silo.WithVersion(version));

    public async Task<Silo> StartAsync(Action<ISiloBuilder> configure)
    {
        IServiceProvider services = Build(configure).Services;
        LatticeGrainStorageOptions options = services.GetProviderOptions<LatticeGrainStorageOptions>(VersionedSilos.Storage);
        ClassRegistry classes = services.GetRequiredService<ClassRegistries>().Of(options);
        await classes.RefreshAsync(default);
        return new Silo(services.GetRequiredKeyedService<IGrainStorage>(VersionedSilos.Storage), classes);
    }

    public async Task<string> ReadStoredAsync() => (await Lattice.GetAsync($"default/state/profile/{Grain}"))!.Text;

    public void Dispose() => _silos.ForEach(silo => silo.Dispose());

    internal sealed record Silo(IGrainStorage Storage, ClassRegistry Classes)
    {
        public async Task<T> ReadAsync<T>(string name = "profile") => (await LoadAsync<T>(name)).State!;

        /// <summary>Reads the state as an activation does, and writes it after each change.</summary>
        public async Task ChangeAsync<T>(params Action<T>[] changes) =>
            await ReplaceAsync<T>("profile", [.. changes.Select<Action<T>, Func<T, T>>(change => state => Apply(change, state))]);

        public async Task ReplaceAsync<T>(string name, params Func<T, T>[] changes)
        {
            GrainState<T> state = await LoadAsync<T>(name);
            foreach (Func<T, T> change in changes)
            {
                state.State = change(state.State!);
                await Storage.WriteStateAsync(name, Grain, state);
            }
        }

        private static T Apply<T>(Action<T> change, T state)
        {
            change(state);
            return state;
        }

        private async Task<GrainState<T>> LoadAsync<T>(string name)
        {
            var state = new GrainState<T>();
            await Storage.ReadStateAsync(name, Grain, state);
            return state;
        }
    }
}

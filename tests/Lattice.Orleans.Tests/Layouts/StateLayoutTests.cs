using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

[Alias("test.document-grain")]
public interface IDocumentGrain : IGrainWithStringKey
{
    [Alias("read")]
    Task<string> ReadAsync();
}

internal sealed class DocumentGrain(
    [PersistentState("document", "drafts")] IPersistentState<Cart> draft,
    [PersistentState("document", "published")] IPersistentState<Cart> published
) : Grain, IDocumentGrain
{
    public Task<string> ReadAsync() => Task.FromResult(draft.State.Item + published.State.Item);
}

public sealed class StateLayoutTests : IDisposable
{
    private readonly InMemoryLatticeClient _lattice = new();
    private readonly RecordedLog _log = new();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(null)]
    [InlineData("same cluster")]
    public async Task A_silo_does_not_start_if_two_storages_would_share_a_state(string? client)
    {
        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            LoneSilo.RunAsync(_lattice, "wiki", silo => AddTwoStorages(silo, client))
        );

        Assert.Contains("state 'document' in the storage 'drafts', and another in 'published'", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Storages_in_two_clusters_each_get_their_states_and_the_silo_until_its_stop()
    {
        await using TestCluster silos = await TestSilos.StartAsync(_lattice, "wiki", silo => AddTwoStorages(silo, "other cluster"));
        var other = new LayoutRecords(silos.GetSiloServiceProvider().GetRequiredKeyedService<ILatticeClient>("other cluster"), "wiki");

        Layout layout = await Eventually.HoldsAsync(
            () => other.ReadAsync(default),
            read => read.States is not [],
            OrderApplication.Timeout,
            "a layout"
        );

        Assert.Equal([new DeclaredState("published", "document", "document", typeof(Cart).FullName)], layout.States);
        Assert.Equal(
            silos.Silos[0].SiloAddress.ToParsableString(),
            Assert.Single((await other.ReadSilosAsync(default)).DistinctBy(silo => silo.Address)).Address
        );
        await silos.StopSiloAsync(silos.Silos[0]);
        Assert.Empty(await other.ReadSilosAsync(default));
    }

    [Fact]
    public async Task A_silo_does_not_start_if_an_index_would_leave_out_the_states_of_a_derived_class()
    {
        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            LoneSilo.RunAsync(_lattice, "wiki", silo => silo.AddLatticeGrainStorage("drafts", o => o.Index<object>("any", _ => 1)))
        );

        Assert.Contains("DocumentGrain, which have the class Cart", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_warnings_of_a_silo_are_in_its_announcement()
    {
        await using TestCluster silos = await TestSilos.StartAsync(_lattice, "wiki", silo =>
            silo.AddLatticeGrainStorage("orders", o => o.Index<Order>("code", order => order.Code))
                .Services.AddSingleton(new ProviderClock(new FastTime()))
        );
        IGrainStorage storage = silos.GetSiloServiceProvider().GetRequiredKeyedService<IGrainStorage>("orders");
        var undeclared = GrainId.Create("undeclared", "1");

        await storage.ReadStateAsync("order", undeclared, new GrainState<Order>());
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            storage.WriteStateAsync("order", undeclared, new GrainState<Order>(new()))
        );

        await Eventually.HoldsAsync(
            () => new LayoutRecords(_lattice, "wiki").ReadSilosAsync(default).AsTask(),
            read =>
                read.SelectMany(silo => silo.Announcement.Warnings ?? [])
                    .Any(text => text.Contains("cannot cover", StringComparison.Ordinal)),
            OrderApplication.Timeout,
            "the warning is announced"
        );
    }

    [Fact]
    public async Task A_second_application_with_the_default_service_id_is_warned()
    {
        await using TestCluster first = await StartWithDefaultServiceAsync();
        Assert.DoesNotContain(_log.Entries, IsWarning);

        await using TestCluster second = await StartWithDefaultServiceAsync();

        Assert.Contains(_log.Entries, entry => IsWarning(entry) && entry.Contains(first.Options.ClusterId, StringComparison.Ordinal));

        static bool IsWarning(string entry) => entry.Contains("has the default ServiceId", StringComparison.Ordinal);
    }

    private async Task<TestCluster> StartWithDefaultServiceAsync()
    {
        TestCluster silos = await TestSilos.StartAsync(_lattice, ClusterOptions.DefaultServiceId, silo =>
            silo.ConfigureLogging(logging => logging.AddProvider(_log)).AddLatticeGrainStorageAsDefault()
        );
        await Eventually.HoldsAsync(
            () => new LayoutRecords(_lattice, ClusterOptions.DefaultServiceId).ReadAsync(default),
            layout => layout.Owner?.Contains(silos.Options.ClusterId, StringComparison.Ordinal) == true,
            OrderApplication.Timeout,
            "the application has stored its name"
        );
        return silos;
    }

    private void AddTwoStorages(ISiloBuilder silo, string? client) =>
        silo.AddLatticeGrainStorage("drafts")
            .AddLatticeGrainStorage("published", o => o.ServiceKey = client)
            .Services.AddKeyedSingleton<ILatticeClient>("same cluster", _lattice)
            .AddKeyedSingleton<ILatticeClient>("other cluster", new InMemoryLatticeClient());
}

using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Tests.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Storage;
using Orleans.Streams;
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

public sealed class StateLayoutTests
{
    private readonly InMemoryLatticeClient _lattice = new();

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

    [Theory]
    [InlineData("default")]
    [InlineData("dev")]
    [Full(Part.Applications)]
    public async Task A_second_application_with_a_default_service_id_starts_only_with_the_line_that_it_prints(string service)
    {
        await RunAsync("production", _ => { });
        long records = await _lattice.ScanAsync().CountAsync();

        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => RunAsync("staging", _ => { }));

        Assert.Equal(records, await _lattice.ScanAsync().CountAsync());
        string[] line = refused.Message.Split("silo.UseLatticeDataOf(")[1].Split('"');
        Assert.Equal("production", line[3]);
        await RunAsync("staging", silo => silo.UseLatticeDataOf(line[1], line[3]));
        await RunAsync("production", _ => { });

        Task RunAsync(string cluster, Action<ISiloBuilder> configure) =>
            LoneSilo.RunAsync(_lattice, service, silo =>
                configure(silo.Configure<ClusterOptions>(o => o.ClusterId = cluster).AddLatticeGrainStorageAsDefault())
            );
    }

    [Fact]
    public async Task The_streams_and_reminders_of_a_second_application_use_no_data_before_its_check()
    {
        var stream = StreamId.Create("orders", "42");
        using SerializerSilo first = Build("production");
        using SerializerSilo second = Build("staging");
        await PublishAsync(first);
        long records = await _lattice.ScanAsync().CountAsync();

        await Assert.ThrowsAsync<OrleansConfigurationException>(() => PublishAsync(second));
        await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            second.Services.GetRequiredService<IReminderTable>().ReadRows(0, 0, CancellationToken.None)
        );

        Assert.Equal(records, await _lattice.ScanAsync().CountAsync());

        SerializerSilo Build(string cluster) =>
            new(silo => silo.Configure<ClusterOptions>(o => o.ClusterId = cluster).UseLatticeReminderService(), _lattice);

        Task PublishAsync(SerializerSilo silo) =>
            ((IQueueAdapter)silo.Services.GetRequiredKeyedService<IQueueAdapterFactory>("events")).QueueMessageBatchAsync(
                stream,
                [1],
                null,
                null
            );
    }

    private void AddTwoStorages(ISiloBuilder silo, string? client) =>
        silo.AddLatticeGrainStorage("drafts")
            .AddLatticeGrainStorage("published", o => o.ServiceKey = client)
            .Services.AddKeyedSingleton<ILatticeClient>("same cluster", _lattice)
            .AddKeyedSingleton<ILatticeClient>("other cluster", new InMemoryLatticeClient());
}

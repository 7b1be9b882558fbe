using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Tests.Consistency;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

[Full(Part.Applications)]
public sealed class AnnouncementTests
{
    private const string Service = "announced";

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_silo_without_indexes_writes_nothing_while_its_announcement_is_refused_and_announces_itself_afterwards()
    {
        var lattice = RefusingClient.Create();
        await using TestCluster silos = await TestSilos.StartAsync(lattice.Client, Service, silo =>
            silo.AddLatticeGrainStorage("carts").AddLatticeGrainDirectory("durable").Services.AddSingleton(new ProviderClock(_time))
        );
        ICartGrain cart = silos.Client.GetGrain<ICartGrain>("ada");
        await cart.PutAsync("milk");

        // The announcement expires, and its renewal is refused.
        (lattice.Refused, lattice.AllowsReads) = ("/silos/", true);
        await lattice.Real.DeleteRangeAsync(KeyRange.Prefix($"{Service}/silos/"));
        _time.Advance(SiloAnnouncement.TimeToLive);
        OrleansException refused = await Assert.ThrowsAsync<OrleansException>(() => cart.PutAsync("tea"));
        lattice.Refused = null;

        Assert.IsType<LatticeAccessException>(refused.InnerException);
        await Eventually.HoldsAsync(
            () => Record.ExceptionAsync(() => cart.PutAsync("tea")),
            failure => failure is null,
            OrderApplication.Timeout,
            "the grain writes again"
        );
        AnnouncedSilo[] announced = await new LayoutRecords(lattice.Real, Service).ReadSilosAsync(default);
        Assert.Contains(announced, silo => silo.Announcement.Storage?.Kinds is [_, ..]);
    }

    [Fact]
    public async Task The_stopped_clock_of_an_application_does_not_stop_its_providers()
    {
        var lattice = RefusingClient.Create();
        var index = new LoginIndex("login");
        await using TestCluster silos = await TestSilos.StartAsync(lattice.Client, Service, silo =>
            silo.AddLatticeGrainStorageAsDefault(index.AddTo)
                .Services.AddSingleton<TimeProvider>(_time)
                .PostConfigure<GrainTypeOptions>(o => o.Classes.Remove(index.UnusedGrain))
        );
        Assert.Null(await silos.Client.GetGrain<ILoginGrain>("first").TakeAsync("ann"));

        // After a restore, only a later step of the index's upkeep builds it again.
        await lattice.Real.DeleteAsync(IndexKeys.Of(Service, "unique-indexes/Default/User/login/").Progress);
        await Eventually.HoldsAsync(
            () => silos.GetSiloServiceProvider().GetRequiredService<LatticeGrainStates>().GetIndexStatusAsync<User>("login"),
            status => status.IsComplete,
            OrderApplication.Timeout,
            "the index is complete again"
        );
    }
}

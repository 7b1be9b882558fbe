using Lattice.Client;
using Lattice.Client.Core.Applications;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>A unique value has one owner through each change of its index.</summary>
[Full(Part.Applications)]
public sealed class UniqueValueTests
{
    private const string Duplicate = nameof(UniqueIndexException);
    private const string Undecided = nameof(IndexIncompleteException);

    private static readonly LoginIndex First = new("login");

    [Theory]
    [InlineData("name", false)]
    [InlineData("login", true)]
    public async Task A_renamed_index_or_class_keeps_its_entries_and_refuses_duplicates_throughout(string name, bool isClassRenamed)
    {
        await using NewsApplication news = await StartWithAnnAsync(First);
        var renamed = new LoginIndex(name, IsClassRenamed: isClassRenamed);

        SiloHandle added = await news.AddSiloAsync(VersionWith(renamed));

        Assert.Equal(["first"], await renamed.FindAsync(news.StatesOf(added), "ann"));
        Assert.Equal((Duplicate, null), (await news.TakeAsync("second", "ann", added), await news.TakeAsync("second", "bob", added)));
        Assert.Equal(Duplicate, await news.TakeAsync("third", "bob", news.Cluster.Silos[0]));
        IndexLayout index = Assert.Single((await news.Records.ReadAsync(CancellationToken.None)).Indexes);
        Assert.Equal(("unique-indexes/Default/User/login/", name), (index.Id, index.Name));
    }

    [Fact]
    public async Task While_two_functions_run_no_silo_gives_a_value_away()
    {
        await using NewsApplication news = await StartWithAnnAsync(First, new FastTime());
        SiloHandle old = news.Cluster.Silos[0];

        SiloHandle added = await news.AddSiloAsync(VersionWith(First with { IgnoresCase = true }, new FastTime()));

        string?[] results = await Task.WhenAll(news.TakeAsync("second", "ANN", added), news.TakeAsync("third", "Ann", old));
        Assert.All(results, result => Assert.Equal(Undecided, result));
        await news.Cluster.StopSiloAsync(old);
        Assert.Equal(Duplicate, await TakeWhenDecidedAsync(news, "second", "ANN"));
        await Eventually.HoldsAsync(
            () => news.Records.ReadAsync(CancellationToken.None),
            layout => layout.Indexes is [{ Id: "unique-indexes/Default/User/login~2/", Phase: IndexPhase.Maintained }],
            OrderApplication.Timeout,
            "only the new index is left"
        );
    }

    [Fact]
    public async Task A_value_that_two_old_states_have_is_given_to_no_third_while_they_are_corrected()
    {
        await using NewsApplication news = await StartWithAnnAsync(new LoginIndex(Name: null));
        foreach ((string grain, string login) in new[] { ("second", "ann"), ("x", "bob"), ("y", "bob") })
        {
            Assert.Null(await news.TakeAsync(grain, login));
        }

        SiloHandle old = news.Cluster.Silos[0];
        await news.AddSiloAsync(VersionWith(First));
        await news.Cluster.StopSiloAsync(old);

        // The build stays at the first pair. Whichever of the second one has the entry gives it up.
        string owner = await Eventually.HoldsAsync(OwnerOfBobAsync, key => key != "", OrderApplication.Timeout, "bob has an entry");
        Assert.Null(await TakeWhenDecidedAsync(news, owner, "cy"));
        Assert.Equal(Undecided, await news.TakeAsync("z", "bob"));
        Assert.Null(await news.TakeAsync("second", "dee"));
        Assert.Equal(Duplicate, await TakeWhenDecidedAsync(news, "z", "bob"));

        async Task<string> OwnerOfBobAsync() =>
            (await news.Lattice.GetAsync("news/unique-indexes/Default/User/login/entries/{bob\0}"))?.Text.Split('/')[^1] ?? "";
    }

    [Fact]
    public async Task A_startup_task_of_a_new_application_can_take_a_value()
    {
        string? failure = "not run";

        await LoneSilo.RunAsync(new InMemoryLatticeClient(), "seeded", silo =>
        {
            silo.AddLatticeGrainStorageAsDefault(First.AddTo).AddStartupTask(SeedAsync);
            silo.Services.PostConfigure<GrainTypeOptions>(o => o.Classes.Remove(First.UnusedGrain));
        });

        Assert.Null(failure);

        async Task SeedAsync(IServiceProvider services, CancellationToken cancellation) =>
            failure = await services.GetRequiredService<IGrainFactory>().GetGrain<ILoginGrain>("first").TakeAsync("admin");
    }

    private static NewsVersion VersionWith(LoginIndex index, TimeProvider? time = null) =>
        new(Queues: 1) { Logins = index, Time = time ?? TimeProvider.System };

    private static Task<string?> TakeWhenDecidedAsync(NewsApplication news, string grain, string login) =>
        Eventually.HoldsAsync(() => news.TakeAsync(grain, login), result => result != Undecided, OrderApplication.Timeout, "a decision");

    private static async Task<NewsApplication> StartWithAnnAsync(LoginIndex index, TimeProvider? time = null)
    {
        NewsApplication news = await NewsApplication.StartAsync(VersionWith(index, time));
        Assert.Null(await TakeWhenDecidedAsync(news, "first", "ann"));
        return news;
    }
}

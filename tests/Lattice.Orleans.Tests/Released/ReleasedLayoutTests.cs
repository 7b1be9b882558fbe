using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Tests.Layouts;

namespace Lattice.Orleans.Tests.Released;

/// <summary>
/// The file <c>VERSION-layout.jsonl</c> has an application with three queues and a unique index. Each of its twelve streams keeps the
/// events 2 and 3 for an absent subscriber class.
/// </summary>
[Full(Part.Upgrade)]
public sealed class ReleasedLayoutTests
{
    private const int KeptEvents = 24;

    private static readonly NewsVersion AllClasses = new(Queues: 3) { Logins = new LoginIndex("login") };

    [Theory]
    [InlineData("0.6.0")]
    public async Task An_application_follows_the_layout_of_a_release(string version)
    {
        var file = new RecordsFile(version, "-layout");
        if (!file.Exists)
        {
            await CreateAsync(file);
            Assert.Fail($"The layout of version {version} was missing, and has been created. Commit it.");
        }

        var lattice = new InMemoryLatticeClient();
        await file.LoadIntoAsync(lattice);
        Layout released = await new LayoutRecords(lattice, NewsApplication.Service).ReadAsync(CancellationToken.None);
        Assert.Equal(new QueuePlan(Queues: 3, RelaysOutboxEvents: false), released.Streams["events"].Plan);
        Assert.Contains(released.Streams["events"].Subscribers, known => known is { Class: "mail", IsRemoved: false });
        Assert.Contains(released.States, state => state is { Storage: "Default", Name: "login", Grain: LoginGrainType.Name });

        await using NewsApplication news = await NewsApplication.StartAsync(AllClasses, lattice);

        await AssertOnlyTheAbsentClassGetsItsEventsAsync(news);
        await AssertIndexIsKeptAsync(news, Assert.Single(released.Indexes));
    }

    private static async Task AssertOnlyTheAbsentClassGetsItsEventsAsync(NewsApplication news)
    {
        await news.AwaitSettledAsync(keptEvents: 0);

        Delivery[] first = [.. news.Received.DistinctBy(got => (got.Subscriber, got.Stream, got.Number))];
        Assert.Equal(KeptEvents, first.Length);
        Assert.All(first, got => Assert.Equal(typeof(MailGrain), got.Subscriber));
        Assert.All(first.GroupBy(got => got.Stream, StringComparer.Ordinal), stream =>
            Assert.Equal([2, 3], stream.Select(got => got.Number))
        );
    }

    private static async Task AssertIndexIsKeptAsync(NewsApplication news, IndexLayout released)
    {
        Assert.Equal(["first"], await AllClasses.Logins.FindAsync(news.StatesOf(news.Cluster.Silos[0]), "ada"));
        Assert.Equal(nameof(UniqueIndexException), await news.TakeAsync("second", "ada"));

        IndexLayout present = Assert.Single((await news.Records.ReadAsync(CancellationToken.None)).Indexes);
        Assert.Equal((released.Id, released.Function, IndexPhase.Maintained), (present.Id, present.Function, present.Phase));
    }

    private static async Task CreateAsync(RecordsFile file)
    {
        var lattice = new InMemoryLatticeClient();
        await using (NewsApplication news = await NewsApplication.StartAsync(AllClasses with { HasMail = false }, lattice))
        {
            await AbsentSubscriberTests.KeepEventsForMailAsync(news);

            // The silo of the absent class had no index, so the index is built again.
            await Eventually.HoldsAsync(
                () => news.StatesOf(news.Cluster.Silos[0]).GetIndexStatusAsync<User>("login"),
                status => status.IsComplete,
                ReleasedApplication.Timeout,
                "the index is complete"
            );
            Assert.Null(await news.TakeAsync("first", "ada"));
        }

        await file.WriteAsync(lattice, NewsApplication.Service);
    }
}

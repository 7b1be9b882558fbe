using System.Text.Json.Serialization;
using Lattice.Client;
using Microsoft.Extensions.Time.Testing;

namespace Lattice.Cluster.Tests.Recipes;

internal sealed record User(string Name, int Visits);

[JsonSerializable(typeof(User))]
internal sealed partial class AppJson : JsonSerializerContext;

/// <summary>The code of the pages in <c>docs/client</c>. It uses no namespace of Lattice but <c>Lattice.Client</c>.</summary>
[Collection(RecipeCluster.Shared)]
public sealed class ManualExamples(RecipeCluster cluster)
{
    [Fact]
    public void Every_example_of_the_manual_is_in_a_test()
    {
        string root = Repository.Root;
        string tests = Dense(string.Concat(Texts("tests/Lattice.Cluster.Tests/Recipes")));
        string[] examples = [.. Texts("docs/client").SelectMany(page => page.Split("```csharp").Skip(1)).Select(s => s.Split("```")[0])];

        Assert.NotEmpty(examples);
        Assert.All(examples, example => Assert.True(tests.Contains(Dense(example), StringComparison.Ordinal), example));

        IEnumerable<string> Texts(string folder) => Directory.GetFiles(Path.Combine(root, folder)).Select(File.ReadAllText);

        static string Dense(string code) => string.Concat(code.Where(c => !char.IsWhiteSpace(c)));
    }

    [Fact]
    public async Task Watch()
    {
        LatticeClient lattice = cluster.Client;
        WatchToken token = await lattice.GetWatchTokenAsync(KeyRange.Prefix("jobs/"));
        await lattice.PutAsync("jobs/7", "done");

        await foreach (Change change in lattice.WatchAsync("jobs/", after: token))
        {
            token = change.Token!; // resumes after this change
            if (change is { KeyText: "jobs/7", Record.Text: "done" })
            {
                break;
            }
        }

        Assert.NotNull(token);
    }

    [Fact]
    public async Task Snapshot()
    {
        await cluster.Client.PutAsync("settings/theme", "dark");
        using var stop = new CancellationTokenSource();
        var ready = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var settings = new Dictionary<string, string>();
        Task mirror = MirrorAsync(cluster.Client, stop.Token);
        await Task.WhenAny(ready.Task, mirror);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => mirror);
        Assert.Equal("dark", settings["settings/theme"]);

        async Task MirrorAsync(ILatticeClient lattice, CancellationToken stopping)
        {
            await foreach (Change change in lattice.SnapshotAndWatchAsync("settings/", cancellation: stopping))
            {
                if (change.Kind == ChangeKind.Progress)
                {
                    ready.SetResult(); // the copy is complete
                }
                else if (change.Record is { } record)
                {
                    settings[change.KeyText] = record.Text;
                }
                else
                {
                    settings.Remove(change.KeyText);
                }
            }
        }
    }

    [Fact]
    public async Task Lease()
    {
        LatticeClient lattice = cluster.Client;
        await using LatticeLease lease = await lattice.LeaseAsync(TimeSpan.FromMinutes(1));
        await lease.PutAsync("services/shop/1", "10.0.1.21:8080");

        Assert.NotNull(await lattice.GetAsync("services/shop/1"));
    }

    [Fact]
    public async Task Lock()
    {
        LatticeClient lattice = cluster.Client;
        await using LatticeLock held = await lattice.LockAsync("report", new() { TimeToLive = TimeSpan.FromMinutes(1) });

        // Succeeds only while the lock is held.
        var write = await lattice.Transaction().If(held.Guard).Put("report/state", "sent").CommitAsync(held.Lost);

        Assert.True(write.Succeeded);
    }

    [Fact]
    public async Task Election()
    {
        LatticeClient lattice = cluster.Client;
        var election = new LeaderElection(lattice, "scheduler");
        await election.RunAsync("10.0.1.21:8080", ScheduleAsync);

        async Task ScheduleAsync(LatticeLock leadership, CancellationToken leading) =>
            await lattice.Transaction().If(leadership.Guard).Increment("scheduler/runs").CommitAsync(leading);

        Assert.NotNull(await lattice.GetAsync("scheduler/runs"));
    }

    [Fact]
    public async Task Counter()
    {
        LatticeClient lattice = cluster.Client;
        long invoice = await lattice.IncrementAsync("invoices/last");

        // At most 100 requests in the minute after the first one.
        bool isAllowed = await lattice.IncrementAsync("rate/ada", timeToLive: TimeSpan.FromMinutes(1)) <= 100;

        Assert.Equal((1, true), (invoice, isAllowed));
    }

    [Fact]
    public async Task Transaction()
    {
        LatticeClient lattice = cluster.Client;
        await lattice.PutAsync("orders/7", "open");

        var result = await lattice
            .Transaction()
            .IfValue("orders/7", "open")
            .If("payments/7", Expected.Absent)
            .Put("orders/7", "paid")
            .Put("payments/7", "120")
            .Increment("revenue", 120)
            .Delete("carts/ada")
            .CommitAsync();

        Assert.Equal(result.Revision, (await lattice.GetAsync("revenue"))?.Revision);
    }

    [Fact]
    public async Task Records()
    {
        LatticeClient lattice = cluster.Client;
        ILatticeClient tenant = lattice.WithPrefix("tenants/42/");
        await tenant.PutAsync("files/a", new byte[] { 1, 2, 3 });
        await tenant.ExpireAsync("files/a", TimeSpan.FromDays(1));

        var records = await tenant.GetManyAsync(["files/a", "files/b"]);
        var maybeStale = await tenant.GetLocalAsync("files/b");

        var keys = new List<string>();
        string? continuation = null;
        do
        {
            RecordPage page = await tenant.ScanPageAsync("files/", limit: 100, continuation);
            keys.AddRange(page.Records.Select(found => found.KeyText));
            continuation = page.Continuation;
        } while (continuation is not null);

        long deleted = await lattice.DeletePrefixAsync("tenants/42/");

        Assert.Equal((3, null, "files/a", 1), (records[0]!.Value.Length, maybeStale, keys.Single(), deleted));
    }

    [Fact]
    public async Task Values()
    {
        LatticeClient lattice = cluster.Client;
        var users = new LatticeValues<User>(lattice, "users/", AppJson.Default.User);
        await users.PutAsync("ada", new User("Ada", 0));
        await users.UpdateAsync("ada", user => user! with { Visits = user.Visits + 1 });
        User? ada = (await users.GetAsync("ada"))?.Value;

        Assert.Equal(new User("Ada", 1), ada);
        await Task.WhenAll(Enumerable.Range(0, 9).Select(_ => users.UpdateAsync("ada", user => user! with { Visits = user.Visits + 1 })));
        Assert.Equal(10, (await users.SnapshotAndWatchAsync().FirstAsync()).Record!.Value.Visits);
        await lattice.PutAsync("users/bob", "no JSON");
        await Assert.ThrowsAsync<System.Text.Json.JsonException>(async () => await users.ScanAsync().ToListAsync());
    }

    [Fact]
    public async Task Values_by_reflection_and_with_another_serializer()
    {
        var lattice = new InMemoryLatticeClient();
        var users = new LatticeValues<User>(lattice, "users/");
        var ids = new LatticeValues<Guid>(lattice, "ids/", id => id.ToByteArray(), bytes => new Guid(bytes.Span));
        var id = Guid.NewGuid();

        await users.PutAsync("ada", new User("Ada", 2));
        await ids.PutAsync("ada", id);

        Assert.Equal(new User("Ada", 2), (await users.GetAsync("ada"))?.Value);
        Assert.Equal(new User("Ada", 2), (await new LatticeValues<User>(lattice, "users/", AppJson.Default.User).GetAsync("ada"))?.Value);
        Assert.Equal(id, (await ids.GetAsync("ada"))?.Value);
        Assert.Equal(id.ToByteArray(), (await lattice.GetAsync("ids/ada"))?.Value.ToArray());
    }

    [Fact]
    public async Task Testing()
    {
        var time = new FakeTimeProvider();
        var lattice = new InMemoryLatticeClient(time);
        await lattice.PutAsync("session/42", "open", TimeSpan.FromMinutes(15));

        time.Advance(TimeSpan.FromMinutes(15));

        Assert.Null(await lattice.GetAsync("session/42"));
    }
}

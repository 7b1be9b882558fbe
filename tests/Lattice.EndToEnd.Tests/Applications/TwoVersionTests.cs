using System.Collections.Concurrent;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>Two versions of one application run side by side under load, on a cluster with two groups.</summary>
[Full(Part.Deployments)]
public sealed class TwoVersionTests(ITestOutputHelper output) : IDisposable
{
    private const int ChangesPerStep = 100;
    private const int Emails = 500;

    private readonly PackageUser _user = new();
    private readonly TestCluster _cluster = new(nodes: 1, shards: 2);
    private readonly ConcurrentQueue<VersionedSilo> _silos = [];
    private readonly ConcurrentQueue<int> _acknowledged = [];
    private int _changes;

    private VersionedSilo Newest => _silos.Last();

    private string Backup => Path.Combine(_cluster.Root, "backup.tar.gz");

    public void Dispose()
    {
        while (!_silos.IsEmpty)
        {
            StopOldest();
        }

        _cluster.Dispose();
        _user.Dispose();
    }

    [Theory]
    [InlineData("10.2.2")]
    [InlineData("10.3.1")]
    [InlineData("10.4.2")]
    public async Task States_events_journals_and_indexes_agree_after_deployments_and_restores(string orleans)
    {
        _cluster.StartAll();
        string first = VersionedSilo.Build(_user, orleans, "FIRST_VERSION");
        string second = VersionedSilo.Build(_user, orleans, "SECOND_VERSION");
        _cluster.WaitUntilHealthy();
        Assert.StartsWith(orleans, await StartAsync(first), StringComparison.Ordinal);
        await Newest.CallAsync("clock/start");
        await Eventually.HoldsAsync(() => Newest.ReadAsync<int>("clock"), ticks => ticks > 0, VersionedSilo.Timeout, "a reminder ticks");

        await AssertConcurrentWritesSucceedAsync();

        (int[] beforeBackup, int lastOfBackup) = ([], 0);
        await UnderLoadAsync(async () =>
        {
            await RollToAsync(second);
            await RollToAsync(first);
            beforeBackup = [.. _acknowledged];
            _cluster.Run("backup", "--cluster", Backup).AssertSucceeded();
            lastOfBackup = Volatile.Read(ref _changes);
            await RollToAsync(second);
        });
        Assert.Empty(_acknowledged.Except(await AssertAgreementAsync()));

        StopOldest();
        Assert.Matches(@"restored [1-9]\d* records, deleted [1-9]", Restore().Output);
        await StartAsync(second);
        int[] restored = await AssertAgreementAsync();
        Assert.Empty(beforeBackup.Except(restored));
        Assert.InRange(restored.Max(), 1, lastOfBackup);

        await AssertGrainIsRestoredAsync();
        await AssertImportKeepsMembershipAsync();
    }

    /// <summary>Only later versions of Orleans keep the writes of a reentrant grain from overlapping.</summary>
    private async Task AssertConcurrentWritesSucceedAsync()
    {
        int[] numbers = [.. Enumerable.Range(1, ChangesPerStep)];
        _changes = numbers.Length;

        Assert.All(await Task.WhenAll(numbers.Select(number => Newest.TryAsync($"change/1?number={number}&email=busy"))), Assert.NotNull);

        StoredMember[] members = await Eventually.HoldsAsync(
            () => Newest.ReadAsync<StoredMember[]>("members"),
            all => !numbers.Except(all.Single().Journal).Any(),
            VersionedSilo.Timeout,
            "each event arrives"
        );
        Assert.Equal(members[0].Changes, members[0].Journal);
    }

    private async Task AssertGrainIsRestoredAsync()
    {
        await Newest.CallAsync("change/1?number=-1&email=wrong");
        await Newest.CallAsync("change/10?number=-10&email=right");

        Assert.Matches("indexes of 'club' answer no lookups", Restore("--grain", "member/1").Errors);
        await Newest.CallAsync("deactivate/1");

        StoredMember[] members = await Newest.ReadAsync<StoredMember[]>("members");
        Assert.Equal([-10], members.SelectMany(member => member.Changes).Where(number => number < 0));
        await AssertIndexesAsync(members);
    }

    private async Task AssertImportKeepsMembershipAsync()
    {
        string present = Silos();
        string export = _cluster.Run("backup", "list", Backup, "club/", "--json").Output;

        ProcessResult import = _cluster.RunWithInput(System.Text.Encoding.UTF8.GetBytes(export), "import", "-");

        import.AssertSucceeded();
        Assert.Matches("membership.* were skipped", import.Errors);
        Assert.Equal(present, Silos());
        await AssertIndexesAsync(await Newest.ReadAsync<StoredMember[]>("members"));

        // The id and the version of the table, without the heartbeats that follow them.
        string Silos() => _cluster.Run("get", "club/members/club").Output.Split('[')[0];
    }

    /// <summary>Waits for the delivery of all events, and returns the stored changes.</summary>
    private async Task<int[]> AssertAgreementAsync()
    {
        // A subscriber on a silo of the first version rejects the new type of event.
        await Newest.CallAsync("redeliver");
        StoredMember[] members = [];
        await Eventually.HoldsAsync(ListUndeliveredAsync, missing => missing is "", VersionedSilo.Timeout, "each event arrives");
        Assert.All(members, member => Assert.Equal(member.Journal, member.Audited));
        Assert.All(members, member => Assert.Empty(member.Journal.Except(member.Changes)));
        await AssertIndexesAsync(members);
        return [.. members.SelectMany(member => member.Changes)];

        async Task<string> ListUndeliveredAsync()
        {
            members = await Newest.ReadAsync<StoredMember[]>("members");
            return string.Join(' ', members.SelectMany(member => member.Changes.Except(member.Journal).Select(n => $"{member.Key}:{n}")));
        }
    }

    private async Task AssertIndexesAsync(StoredMember[] members)
    {
        Assert.Distinct(members.Select(member => member.Email));
        Assert.Equal(members.OrderBy(m => m.Email, StringComparer.Ordinal).Select(m => m.Key), await Newest.ReadAsync<string[]>("emails"));
        Assert.Equal(members.OrderBy(m => m.Changes.Length % 5).Select(m => m.Key), await Newest.ReadAsync<string[]>("ranks"));
    }

    private ProcessResult Restore(params string[] options)
    {
        ProcessResult result = _cluster.Run(["restore", "prefix", "club/", Backup, "--exact", "--yes", .. options]);
        result.AssertSucceeded();
        return result;
    }

    private async Task RollToAsync(string version)
    {
        await StartAsync(version);
        await AwaitChangesAsync();
        foreach (VersionedSilo silo in _silos)
        {
            Assert.NotNull(await silo.TryAsync("emails"));
            Assert.Null(await silo.TryAsync("ranks"));
        }

        StopOldest();
        await AwaitChangesAsync();
    }

    private Task AwaitChangesAsync()
    {
        int wanted = _acknowledged.Count + ChangesPerStep;
        return Eventually.HoldsAsync(() => _acknowledged.Count >= wanted, VersionedSilo.Timeout, "changes are acknowledged");
    }

    /// <summary>The load adds members all the time, so both versions get activations.</summary>
    private async Task UnderLoadAsync(Func<Task> steps)
    {
        Task running = Task.Run(steps);
        await Task.WhenAll(running, Task.Run(ChangeAsync), Task.Run(ChangeAsync));

        async Task ChangeAsync()
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(40));
            while (!running.IsCompleted && await pace.WaitForNextTickAsync())
            {
                int number = Interlocked.Increment(ref _changes);
                int member = (number / 10) + Random.Shared.Next(10);
                VersionedSilo silo = Random.Shared.GetItems(_silos.ToArray(), 1)[0];
                if (await silo.TryAsync($"change/{member}?number={number}&email={Random.Shared.Next(Emails + number)}") is not null)
                {
                    _acknowledged.Enqueue(number);
                }
            }
        }
    }

    /// <summary>Returns the version of Orleans in the new silo.</summary>
    private Task<string> StartAsync(string program)
    {
        _silos.Enqueue(new VersionedSilo(program, _cluster.GatewayOf(1)));
        return Newest.CallAsync("orleans");
    }

    private void StopOldest()
    {
        Assert.True(_silos.TryDequeue(out VersionedSilo? silo));
        silo.Dispose();
        output.WriteLine(
            string.Join('\n', silo.Output.Split('\n').Where(line => !line.Contains("   at ", StringComparison.Ordinal)).TakeLast(200))
        );
    }

    private sealed record StoredMember(string Key, string Email, int[] Changes, int[] Audited, int[] Journal);
}

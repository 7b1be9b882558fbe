namespace Lattice.Orleans.Tests.Consistency;

/// <summary>
/// A seed draws writes, rejections, faults, concurrent calls, reads, migrations and new activations. Orleans decides how concurrent calls
/// interleave, so a failure may need several runs of its seed.
/// </summary>
public abstract class OutboxModel(MemberApplication club)
{
    private const int Steps = 100;
    private const int Emails = 4;

    private readonly Dictionary<IMemberGrain, List<int>> _acknowledged = [];
    private readonly List<int> _rejected = [];
    private int _changes;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task States_events_and_a_unique_index_agree(int seed)
    {
        var random = new Random(seed);
        IMemberGrain[] members = [club.NewMember(), club.NewMember(), club.NewMember()];
        string[] emails = [.. Enumerable.Range(0, Emails).Select(number => $"{number}@{seed}")];
        Array.ForEach(members, member => _acknowledged[member] = []);

        if (club.RelaysEvents)
        {
            // The events of one queue pile up for a second, while their grains go on and change silos.
            club.Lattice.MoveFaults.Enqueue((WriteFault)(seed % 3));
        }

        for (int step = 0; step < Steps; step++)
        {
            await TakeStepAsync(random, members[random.Next(members.Length)], emails);
        }

        if (club.RelaysEvents)
        {
            await RelayAllAsync(members);
        }

        Assert.NotEmpty(_rejected);
        foreach (IMemberGrain member in members)
        {
            Member stored = await club.StoredAsync(member);
            Assert.Equal(stored.Changes, club.EventsOf(member));
            Assert.Empty(_acknowledged[member].Except(stored.Changes));
            Assert.Empty(_rejected.Intersect(stored.Changes));
        }

        Assert.Equal(new IndexCheck(0, 0, 0, 0), await club.States.CheckIndexAsync<Member>("email") with { States = 0 });
    }

    /// <summary>A last write of each grain finds the events whose answers were lost, so the test need not wait for a sweep.</summary>
    private async Task RelayAllAsync(IMemberGrain[] members)
    {
        foreach (IMemberGrain member in members)
        {
            club.Lattice.FaultsOf(member).Clear();
            await member.ReadAsync();
            await member.ChangeAsync(_changes++);
        }

        await club.AllRelayedAsync();
        Assert.Empty(club.Lattice.MoveFaults);
    }

    private Task TakeStepAsync(Random random, IMemberGrain member, string[] emails)
    {
        switch (random.Next(12))
        {
            case 0:
                return member.ReadAsync();
            case 1:
                return club.Cluster.DeactivateAsync(member);
            case 2:
                return club.MigrateAsync(member);
            case 3:
                return member.ChangeAsync(_changes++, writes: false);
            case 4 or 5:
                return ChangeAsync(member, random.GetItems(emails, random.Next(2, 12)));
            case 6 or 7 or 8:
                club.Lattice.FaultsOf(member).Enqueue((WriteFault)random.Next(3));
                return ChangeAsync(member, random.GetItems(emails, 1));
            default:
                return ChangeAsync(member, random.GetItems(emails, 1));
        }
    }

    /// <summary>Makes one concurrent call for each address.</summary>
    private async Task ChangeAsync(IMemberGrain member, string[] emails)
    {
        int first = _changes;
        _changes += emails.Length;
        Exception?[] failures = await Task.WhenAll(
            emails.Select((email, i) => Record.ExceptionAsync(() => member.ChangeAsync(first + i, email)))
        );
        foreach ((int i, Exception? failure) in failures.Index())
        {
            if (failure is null)
            {
                _acknowledged[member].Add(first + i);
            }
            else if (failure.InnerException is UniqueIndexException)
            {
                _rejected.Add(first + i);
            }
        }
    }
}

public sealed class OutboxModelTests(MemberApplication club) : OutboxModel(club), IClassFixture<MemberApplication>;

public sealed class RelayedOutboxModelTests(RelayingMemberApplication club) : OutboxModel(club), IClassFixture<RelayingMemberApplication>;

using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Consistency;

/// <summary>Events that are saved beside their states reach the queue once and in order.</summary>
public sealed class OutboxRelayTests : IAsyncLifetime
{
    private readonly RelayingMemberApplication _club = new();

    public Task InitializeAsync() => _club.InitializeAsync();

    public Task DisposeAsync() => _club.DisposeAsync();

    [Theory]
    [InlineData("plain")]
    [InlineData("with {a tag}")]
    [InlineData("with {}no tag{")]
    public async Task A_state_and_its_events_are_written_to_one_slot(string key)
    {
        IMemberGrain member = _club.Cluster.Client.GetGrain<IMemberGrain>(key);

        await member.ChangeAsync(7, events: 2);

        IReadOnlyList<Operation> written = _club.Lattice.LastStateWrite!.Operations;
        Assert.Equal(3, written.Count);
        Assert.Single(written.Select(operation => SlotHash.SlotOf(operation.Key.Span)).Distinct());
        await _club.AllRelayedAsync();
        Assert.Equal([7, 7], _club.EventsOf(member));
    }

    [Fact]
    public async Task The_event_of_a_write_whose_answer_was_lost_comes_before_those_of_the_next_activation()
    {
        IMemberGrain member = _club.NewMember();
        await member.ChangeAsync(1);
        _club.Lattice.FaultsOf(member).Enqueue(WriteFault.LostAnswer);
        await Assert.ThrowsAsync<OrleansException>(() => member.ChangeAsync(2));
        await _club.Cluster.DeactivateAsync(member);

        await member.ChangeAsync(3);

        await _club.AllRelayedAsync();
        Assert.Equal([1, 2, 3], _club.EventsOf(member));
    }

    /// <summary>Waits for the next search of the queue's owner, which takes up to 30 s.</summary>
    [Fact]
    [Full(Part.Applications)]
    public async Task The_event_of_a_write_whose_answer_was_lost_arrives_even_if_the_grain_is_never_called_again()
    {
        IMemberGrain member = _club.NewMember();
        await member.ChangeAsync(1);
        await _club.AllRelayedAsync();
        _club.Lattice.FaultsOf(member).Enqueue(WriteFault.LostAnswer);
        await Assert.ThrowsAsync<OrleansException>(() => member.ChangeAsync(2));
        await _club.Cluster.DeactivateAsync(member);

        await _club.AllRelayedAsync();

        Assert.Equal([1, 2], _club.EventsOf(member));
    }

    [Fact]
    public async Task The_events_of_stopped_silos_are_moved_by_the_next_owner_of_the_queue_even_without_the_option()
    {
        IMemberGrain member = _club.NewMember();
        RefuseMoves();
        await member.ChangeAsync(1);
        await member.ChangeAsync(2);
        foreach (SiloHandle silo in _club.Cluster.Silos.ToArray())
        {
            await _club.Cluster.StopSiloAsync(silo);
        }

        Assert.Equal(2, await _club.SavedEventsAsync());
        _club.Lattice.MoveFaults.Clear();
        _club.RelaysEvents = false;

        await _club.Cluster.StartAdditionalSiloAsync();

        await _club.AllRelayedAsync();
        Assert.Equal([1, 2], _club.EventsOf(member));
    }

    [Fact]
    public async Task The_report_of_an_application_warns_of_saved_events_whose_provider_was_removed()
    {
        RefuseMoves();
        await _club.NewMember().ChangeAsync(1);
        Assert.Empty(await WarningsAsync());
        await _club.Cluster.StopAllSilosAsync();
        Assert.Empty(await WarningsAsync());

        await using TestCluster next = await TestSilos.StartAsync(_club.Lattice.Real, "club", silo =>
            silo.AddLatticeGrainStorageAsDefault()
        );

        string[] warnings = await Eventually.HoldsAsync(WarningsAsync, found => found.Length > 0, OrderApplication.Timeout, "a warning");
        Assert.Contains("has events that are not delivered, and no running silo", Assert.Single(warnings), StringComparison.Ordinal);

        async Task<string[]> WarningsAsync() =>
            (await new ApplicationReader(_club.Lattice.Real, "club", CancellationToken.None).ReadWithCensusAsync()).Warnings;
    }

    [Fact]
    public async Task While_a_queue_takes_nothing_its_backlog_is_limited_and_further_writes_are_refused()
    {
        IMemberGrain member = _club.NewMember();
        RefuseMoves();
        await member.ChangeAsync(1, events: 96);
        await member.ChangeAsync(2, events: 96);

        OrleansException refused = await Assert.ThrowsAsync<OrleansException>(() => member.ChangeAsync(3));

        Assert.Matches("192 saved events wait .* Too busy", Assert.IsType<LatticeOverloadedException>(refused.InnerException).Message);
        Assert.Equal([1, 2], (await _club.StoredAsync(member)).Changes);
        _club.Lattice.MoveFaults.Clear();
        await _club.AllRelayedAsync();

        // The other silo's sweep may have moved the events. The grain's silo then learns that only with its next attempt.
        await member.ChangeAsync(4, writes: false);
        await Eventually.HoldsAsync(
            () => Record.ExceptionAsync(() => member.ChangeAsync(5, events: 0)),
            failure => failure is null,
            OrderApplication.Timeout,
            "a write is accepted again"
        );
        await _club.AllRelayedAsync();
        Assert.Equal([.. Enumerable.Repeat(1, 96), .. Enumerable.Repeat(2, 96), 3, 4], _club.EventsOf(member));
    }

    [Fact]
    public async Task More_saved_events_than_a_queue_may_hold_pass_through_it_in_parts()
    {
        var club = new RelayingMemberApplication { MaxQueueLength = 20 };
        await club.InitializeAsync();
        try
        {
            IMemberGrain member = club.NewMember();

            await member.ChangeAsync(1, events: 30);

            await club.AllRelayedAsync();
            Assert.Equal(30, club.EventsOf(member).Count);
        }
        finally
        {
            await club.DisposeAsync();
        }
    }

    private void RefuseMoves()
    {
        for (int i = 0; i < 1000; i++)
        {
            _club.Lattice.MoveFaults.Enqueue(WriteFault.Overloaded);
        }
    }
}

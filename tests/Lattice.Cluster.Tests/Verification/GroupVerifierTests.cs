using Lattice.Grains;
using Lattice.Node.Verifiers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Verification;

public sealed class GroupVerifierTests : IDisposable
{
    private readonly ReplicaSamples _replicas = new();
    private readonly ManualTime _time = new() { Now = ReplicaSamples.Start.AddMinutes(1) };
    private readonly ServiceProvider _withoutStorage = new ServiceCollection().BuildServiceProvider();
    private readonly GroupVerifier _verifier;

    public GroupVerifierTests()
    {
        var store = new GrainStateStore<IncidentContent>(
            LatticeStorage.Find(_withoutStorage),
            GrainId.Create("verifier", "1"),
            "incidents",
            "",
            _time,
            NullLogger.Instance
        );
        _verifier = new GroupVerifier(1, _replicas, store, _time, NullLogger.Instance);
    }

    public void Dispose()
    {
        _verifier.Dispose();
        _withoutStorage.Dispose();
    }

    [Fact]
    public async Task Agreeing_replicas_are_reported_with_the_entry_and_its_age()
    {
        await VerifyAsync();
        _replicas.IsDown(2);
        _replicas.IsDown(3);
        VerifierReport report = await VerifyAsync();

        Assert.Equal(("NothingToCompare", 100UL), (report.Verdict, report.AgreedIndex));
        Assert.Equal(GroupVerifier.Interval.TotalSeconds, report.AgreedAgeSeconds!.Value, precision: 3);
        Assert.Equal([1, 2, 3], report.NotCompared);
        Assert.Empty(report.OpenIncidents);
    }

    [Fact]
    public async Task The_replicas_are_compared_at_a_limited_rate_however_many_callers_ask()
    {
        await _verifier.CompareIfDueAsync();
        await _verifier.CompareIfDueAsync();

        // One request for the applied indexes and one for the digests.
        Assert.Equal(2, _replicas.Questions);
        await VerifyAsync();

        // The indexes are unchanged, so one request is enough.
        Assert.Equal(3, _replicas.Questions);
    }

    [Fact]
    public async Task A_replica_in_the_minority_is_an_incident_until_it_agrees()
    {
        _replicas.SetReplica(2, 'b');
        Incident open = Assert.Single((await VerifyAsync()).OpenIncidents);
        await VerifyAsync();

        Assert.Equal((IncidentKind.Difference, 100UL, true), (open.Kind, open.Index, open.IsOpen));
        Assert.Equal([2], open.Nodes);

        _replicas.SetReplica(2, 'a');
        Assert.Empty((await VerifyAsync()).OpenIncidents);
        Incident known = Assert.Single((await _verifier.IncidentsAsync()).Incidents);
        Assert.Equal("The node agrees with others at entry 100.", known.Outcome);
    }

    [Fact]
    public async Task A_difference_without_a_majority_is_one_incident_until_the_replicas_agree()
    {
        _replicas.IsDown(3);
        _replicas.SetReplica(1, 'a', "NoMajority");
        _replicas.SetReplica(2, 'b', "NoMajority");
        VerifierReport report = await VerifyAsync();
        await VerifyAsync();

        Assert.Equal("NoMajority", report.Verdict);
        Assert.Equal(IncidentKind.NoMajority, Assert.Single(report.OpenIncidents).Kind);

        _replicas.SetReplica(2, 'a', "Arbitrating");
        Assert.Single((await VerifyAsync()).OpenIncidents);
        _replicas.SetReplica(1, 'a');
        _replicas.SetReplica(2, 'a');
        Assert.Empty((await VerifyAsync()).OpenIncidents);
        Assert.Single((await _verifier.IncidentsAsync()).Incidents);
    }

    [Fact]
    public async Task A_halted_node_is_one_incident_however_it_is_detected()
    {
        _replicas.SetReplica(3, 'b');
        await VerifyAsync();
        _replicas.SetReplica(3, 'b', "Diverged");
        Incident seen = Assert.Single((await VerifyAsync()).OpenIncidents);
        Assert.Equal((IncidentKind.Halt, ""), (seen.Kind, seen.Class));

        _replicas.IsDown(3);
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3));
        _replicas.SetReplica(2, 'a', halts: ReplicaSamples.Halt(3));
        Incident told = Assert.Single((await VerifyAsync()).OpenIncidents);

        Assert.Equal(("report-of-node3", "memory-corruption"), (told.Id, told.Class));
        Assert.Single((await _verifier.IncidentsAsync()).Incidents);
    }

    [Fact]
    public async Task The_nodes_report_replaces_an_incident_detected_in_the_same_second()
    {
        _replicas.SetReplica(3, 'b', "Diverged");
        Incident seen = Assert.Single((await VerifyAsync()).OpenIncidents);

        _replicas.IsDown(3);
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3) with { Id = seen.Id });

        Incident told = Assert.Single((await VerifyAsync()).OpenIncidents);
        Assert.Equal((seen.Id, "memory-corruption"), (told.Id, told.Class));
    }

    [Fact]
    public async Task The_halting_process_does_not_end_its_incident_although_it_still_answers()
    {
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3));

        Assert.Single((await VerifyAsync()).OpenIncidents);
        Assert.Single((await VerifyAsync()).OpenIncidents);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_returning_node_that_agrees_ends_its_incident_and_its_old_report_does_not_reopen_it(int hoursByItsClock)
    {
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3));
        _replicas.IsDown(3);
        await VerifyAsync();

        _replicas.SetReplica(3, 'a', "Unproven", ReplicaSamples.Start.AddHours(hoursByItsClock));
        _replicas.Last = 120;
        Assert.Empty((await VerifyAsync()).OpenIncidents);
        Assert.Empty((await VerifyAsync()).OpenIncidents);

        Incident known = Assert.Single((await _verifier.IncidentsAsync()).Incidents);
        Assert.Equal("The restarted node agrees with others at entry 120.", known.Outcome);
        Assert.NotNull(known.ResolvedAt);
    }

    [Fact]
    public async Task A_halt_reported_only_by_the_node_that_cleared_it_is_a_closed_incident()
    {
        _replicas.SetReplica(3, 'a', startedAt: ReplicaSamples.Start.AddHours(1), halts: ReplicaSamples.Halt(3, default(DateTimeOffset)));
        await VerifyAsync();

        Incident known = Assert.Single((await _verifier.IncidentsAsync()).Incidents);
        Assert.Equal(("report-of-node3", false), (known.Id, known.IsOpen));
    }

    [Fact]
    public async Task An_old_notice_does_not_show_a_running_node_as_halted_while_the_stored_incidents_are_unavailable()
    {
        _replicas.SetReplica(3, 'a', startedAt: ReplicaSamples.Start.AddHours(1), halts: ReplicaSamples.Halt(3, default(DateTimeOffset)));
        _replicas.IsDown(1);
        _replicas.IsDown(2);

        Assert.Empty(new IncidentRecorder(1).Take(await VerifierRound.RunAsync(_replicas, guess: 0), _time.Now, knowsHistory: false));
    }

    [Fact]
    public async Task An_incident_follows_its_report_when_the_node_has_moved_that_aside()
    {
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3));
        await VerifyAsync();
        Incident cleared = ReplicaSamples.Halt(3, default(DateTimeOffset)) with { Report = "/data/divergence/1/divergence-report.json" };
        _replicas.SetReplica(3, 'a', startedAt: ReplicaSamples.Start.AddHours(1), halts: cleared);
        await VerifyAsync();

        Assert.Equal(cleared.Report, Assert.Single((await _verifier.IncidentsAsync()).Incidents).Report);
    }

    [Fact]
    public async Task An_incident_ends_when_the_group_has_moved_away_from_the_node()
    {
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3));
        _replicas.IsDown(3);
        Assert.Single((await VerifyAsync()).OpenIncidents);
        _replicas.Members = _replicas.Members with { Voters = [1, 2] };

        Assert.Empty((await VerifyAsync()).OpenIncidents);
    }

    [Fact]
    public async Task Removing_a_node_ends_its_incident()
    {
        _replicas.SetReplica(1, 'a', halts: ReplicaSamples.Halt(3));
        _replicas.IsDown(3);
        await VerifyAsync();
        _replicas.Members = _replicas.Members with { Voters = [1, 2], Removed = [3] };

        Assert.Empty((await VerifyAsync()).OpenIncidents);
    }

    [Fact]
    public async Task Without_grain_storage_incidents_are_kept_in_memory_and_marked_as_not_stored()
    {
        _replicas.SetReplica(2, 'b');
        await VerifyAsync();

        IncidentHistory history = await _verifier.IncidentsAsync();
        Assert.Single(history.Incidents);
        Assert.NotNull(history.StorageFailure);
    }

    private async Task<VerifierReport> VerifyAsync()
    {
        _time.Now += GroupVerifier.Interval;
        return await _verifier.CompareIfDueAsync();
    }
}

using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Cli.Status;
using Lattice.Core.Verification;
using Lattice.Grains;
using Lattice.Silo.Configuration;
using Lattice.Silo.Status;

namespace Lattice.Cli.Tests;

public sealed class StatusTextTests
{
    [Fact]
    public void The_status_of_a_healthy_cluster_has_the_expected_text()
    {
        string text = StatusText.Render(ClusterView.Of(Statuses.Healthy()));

        Assert.Equal(
            """
            Cluster lattice: Healthy
            Quorum: 3/3
            Node 1: ✅ Leader     127.0.0.1:5001   applied 10000   lag 0   up 2h 11m
            Node 2: ✅ Follower   127.0.0.1:5002   applied 10000   lag 0   up 2h 11m
            Node 3: ✅ Follower   127.0.0.1:5003   applied 10000   lag 0   up 2h 11m
            Verification: no replica differs; all compared 3s ago

            """,
            text
        );
    }

    [Fact]
    public void A_group_whose_clock_is_ahead_of_the_wall_clock_is_reported()
    {
        string text = StatusText.Render(ClusterView.Of(Statuses.Healthy().With(1, g => g with { ClockAheadMs = 86_000_000 })));
        Assert.Contains("\nClock of group 1: 23h 53m ahead of the calendar; times to live are kept\n", text, StringComparison.Ordinal);
        Assert.StartsWith("Cluster lattice: Healthy\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Expiring_credentials_and_differing_tokens_files_have_a_line()
    {
        var now = new DateTimeOffset(2026, 6, 1, 0, 0, 0, TimeSpan.Zero);
        ClusterStatus healthy = Statuses.Healthy();
        ClusterStatus status = healthy with
        {
            Nodes =
            [
                .. healthy.Nodes.Select(n =>
                    n with
                    {
                        ClockMs = now.ToUnixTimeMilliseconds(),
                        TokensFingerprint = n.Node == 2 ? "b" : "a",
                        ExpiringCredentials =
                            n.Node == 1
                                ? [new("certificate", "CN=node1", now.AddDays(-1)), new("token", "shop", now.AddDays(5))]
                                : [new("token", "shop", now.AddDays(5))],
                    }
                ),
            ],
        };

        string text = StatusText.Render(ClusterView.Of(status));

        Assert.StartsWith("Cluster lattice: Healthy\n", text, StringComparison.Ordinal);
        Assert.EndsWith(
            """
            Certificate 'CN=node1' expired 1d 0h ago (node 1)
            Token 'shop' ends in 5d 0h (node 1, 2, 3)
            Tokens differ between node 1, 3 and node 2: copy the right tokens file to all nodes

            """,
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_cluster_without_its_membership_database_is_not_healthy_and_gets_a_warning()
    {
        ClusterStatus healthy = Statuses.Healthy();
        string text = StatusText.Render(
            ClusterView.Of(
                healthy with
                {
                    Nodes =
                    [
                        .. healthy.Nodes.Select(n =>
                            n with
                            {
                                MembershipFailure = n.Node == 2 ? "" : "Failed to connect to 127.0.0.1:5432",
                            }
                        ),
                    ],
                }
            )
        );

        Assert.StartsWith("Cluster lattice: Degraded\nQuorum: 3/3\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "\nMembership database: out of reach of node 1, 3. Stop no node: none can start\n  Failed to connect to 127.0.0.1:5432\n",
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_problem_that_several_nodes_report_is_shown_once_and_is_not_healthy()
    {
        ClusterStatus status = Statuses.Healthy();

        string text = StatusText.Render(
            ClusterView.Of(status with { Nodes = [.. status.Nodes.Select(n => n with { Problems = ["Cause. Remedy."] })] })
        );

        Assert.StartsWith("Cluster lattice: Degraded\n", text, StringComparison.Ordinal);
        Assert.Equal(2, text.Split("\nProblem: Cause.\n  Remedy.\n").Length);
    }

    [Fact]
    public void A_node_of_an_abandoned_history_is_told_how_to_join()
    {
        ClusterView view = ClusterView.Of(Statuses.Healthy().With(3, data => data with { Role = "Recovering", Leader = 0, Term = 9 }));

        Assert.StartsWith(
            "Node 3 cannot join: its data is of a history that the cluster left",
            Assert.Single(view.Problems),
            StringComparison.Ordinal
        );
    }

    /// <summary>Node 3 has lost the election after a restore with a later term. Its next reply tells the winner that term.</summary>
    [Theory]
    [InlineData(33, 0)]
    [InlineData(34, 1)]
    public void A_node_in_a_later_term_keeps_its_data_if_the_leader_accepts_it(ulong incarnation, int problems)
    {
        ClusterStatus status = Statuses
            .Healthy()
            .With(1, data => data with { Incarnation = 11, AcceptedIncarnations = [11, 22, 33] })
            .With(3, data => data with { Role = "Recovering", Leader = 0, Term = 9, Incarnation = incarnation });

        Assert.Equal(problems, ClusterView.Of(status).Problems.Count);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(25, 1)]
    public void A_node_that_differed_is_not_told_to_discard_its_data_again(ulong lastIndex, int problems)
    {
        var incident = new Incident
        {
            Id = "any",
            At = DateTimeOffset.UnixEpoch,
            Group = 1,
            Kind = IncidentKind.Difference,
            Nodes = [3],
        };
        ClusterStatus status = Statuses
            .Healthy()
            .With(3, data => data with { Role = "Recovering", LastIndex = lastIndex })
            .WithVerifiers(Statuses.Verifier(1) with { OpenIncidents = [incident] });

        Assert.Equal(problems, ClusterView.Of(status).Problems.Count);
    }

    [Theory]
    [InlineData(0, "A group without slots cannot start: no node has data of group 1.")]
    [InlineData(8192, "No group serves 8192 slots: no node has data of group 1.")]
    public void A_group_that_no_restored_node_has_is_named(int slots, string problem)
    {
        ClusterStatus status = Statuses.Healthy() with
        {
            Placement = new ClusterPlacement
            {
                Groups =
                [
                    new GroupPlacement
                    {
                        Group = 1,
                        Nodes = [],
                        Slots = slots,
                    },
                ],
            },
        };
        status = Enumerable.Range(1, 3).Aggregate(status, (s, node) => s.With(node, g => g with { Role = "Recovering", LastIndex = 0 }));

        Assert.StartsWith(problem, Assert.Single(ClusterView.Of(status).Problems), StringComparison.Ordinal);
    }

    [Fact]
    public void The_text_for_a_degraded_cluster_contains_quorum_and_not_healthy()
    {
        string text = StatusText.Render(
            ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Dead(3)))
        );

        Assert.StartsWith("Cluster lattice: Degraded\nQuorum: 2/3\n", text, StringComparison.Ordinal);
        Assert.Contains("Node 3: ❌ Unreachable   127.0.0.1:5003\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("Healthy", text, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void The_text_for_an_unavailable_cluster_contains_neither_word()
    {
        foreach (
            ClusterStatus status in (ClusterStatus[])
                [
                    Statuses.Of(Statuses.Node(1, "Follower", leader: 0), Statuses.Dead(2), Statuses.Dead(3)),
                    Statuses.Of(Statuses.Dead(1), Statuses.Dead(2), Statuses.Dead(3)),
                    Statuses.Of(
                        Statuses.Node(1, "Candidate", leader: 0),
                        Statuses.Node(2, "Follower", leader: 0),
                        Statuses.Node(3, "Follower", leader: 0)
                    ),
                    Statuses.Healthy().With(1, g => g with { Verification = "NoMajority", Serves = false }),
                    Statuses.Healthy().With(1, g => g with { Verification = "Unproven", Serves = false }),
                ]
        )
        {
            string text = StatusText.Render(ClusterView.Of(status));
            Assert.Contains(": Unavailable\n", text, StringComparison.Ordinal);
            Assert.DoesNotContain("Healthy", text, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotContain("Quorum", text, StringComparison.OrdinalIgnoreCase);
        }
    }

    [Fact]
    public void Missing_replies_are_not_reported_as_a_lost_majority()
    {
        var silent = ClusterView.Unanswered("lattice", [(Statuses.Dead(1), true), (Statuses.Dead(2), false), (Statuses.Dead(3), false)]);
        var refused = ClusterView.Unanswered("lattice", [(Statuses.Dead(1), false), (Statuses.Dead(2), true), (Statuses.Dead(3), true)]);

        Assert.Equal((ClusterHealth.Unknown, ClusterHealth.Unavailable), (silent.Health, refused.Health));
        Assert.StartsWith("Cluster lattice: Unknown\nNo answer in time: ", StatusText.Render(silent), StringComparison.Ordinal);
        Assert.StartsWith(
            "Cluster lattice: Unavailable\nNo node runs: 2/3 refuse connections\n",
            StatusText.Render(refused),
            StringComparison.Ordinal
        );
        foreach (string text in (string[])[StatusText.Render(silent), StatusText.Render(refused)])
        {
            Assert.DoesNotContain("lost", text, StringComparison.OrdinalIgnoreCase);
            Assert.DoesNotMatch("(?i)healthy|quorum", text);
        }
    }

    [Fact]
    public void A_lost_majority_is_reported_with_the_number_of_reachable_nodes() =>
        Assert.Equal(
            "Majority lost: 1/3 reachable",
            MajorityText.Of(ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower", leader: 0), Statuses.Dead(2), Statuses.Dead(3))))
        );

    [Fact]
    public void A_difference_without_a_majority_is_reported_with_its_consequence()
    {
        string text = StatusText.Render(
            ClusterView.Of(
                Statuses
                    .Healthy()
                    .With(1, g => g with { Verification = "NoMajority", Serves = false })
                    .With(2, g => g with { Verification = "NoMajority", Serves = false })
            )
        );

        Assert.StartsWith(
            "Cluster lattice: Unavailable\nUndecided in group 1: 3/3 reachable\nNode 1: ❌ Leader",
            text,
            StringComparison.Ordinal
        );
        Assert.Contains("   differs in group 1\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "Verification: the replicas of group 1 differ and no majority says which is right, so it neither reads nor writes",
            text,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_group_with_one_replica_left_does_not_count_as_compared()
    {
        VerifierReport alone = Statuses.Verifier(1) with { Verdict = nameof(DigestAgreement.NothingToCompare) };

        string text = StatusText.Render(ClusterView.Of(Statuses.Healthy().WithVerifiers(Statuses.Verifier(0), alone)));

        Assert.Contains("; there are no two replicas of group 1 to compare\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_with_disabled_verification_is_reported()
    {
        string text = StatusText.Render(ClusterView.Of(Statuses.Healthy().With(3, g => g with { Verification = "Off" })));

        Assert.StartsWith("Cluster lattice: Healthy\n", text, StringComparison.Ordinal);
        Assert.Contains("Verification: off on node 3; all compared 3s ago\n", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_group_without_a_verifier_is_reported()
    {
        VerifierReport stale = Statuses.Verifier(1) with { AgeSeconds = 60 };

        Assert.EndsWith(
            "Verification: no replica differs; no verifier compares group 1\n",
            StatusText.Render(ClusterView.Of(Statuses.Healthy().WithVerifiers(Statuses.Verifier(0), stale))),
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "Verification: no replica differs; no verifier compares group 0, 1\n",
            StatusText.Render(ClusterView.Of(Statuses.Healthy().WithVerifiers())),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("NoCommonEntry", "the replicas of group 1 have no entry in common at which they could be compared")]
    [InlineData("", "not all have been seen to agree yet")]
    public void A_group_that_could_not_be_compared_is_reported(string verdict, string told)
    {
        VerifierReport report = Statuses.Verifier(1) with { Verdict = verdict, AgreedAgeSeconds = null };

        Assert.EndsWith(
            $"; {told}\n",
            StatusText.Render(ClusterView.Of(Statuses.Healthy().WithVerifiers(Statuses.Verifier(0), report))),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unreachable_cluster_is_not_reported_as_consistent() =>
        Assert.EndsWith(
            "Verification: not known, no node answered\n",
            StatusText.Render(ClusterView.Of(Statuses.Of(Statuses.Dead(1), Statuses.Dead(2), Statuses.Dead(3)))),
            StringComparison.Ordinal
        );

    [Fact]
    public void A_node_that_runs_again_is_not_called_halted_while_its_incident_is_open()
    {
        var halt = new Incident
        {
            Id = "20260101T000000-node3-group1",
            At = DateTimeOffset.UnixEpoch,
            Group = 1,
            Kind = IncidentKind.Halt,
            Nodes = [3],
        };
        ClusterStatus status = Statuses
            .Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Node(3, "Follower"))
            .WithVerifiers(Statuses.Verifier(0), Statuses.Verifier(1) with { OpenIncidents = [halt] });
        string text = StatusText.Render(ClusterView.Of(status));

        Assert.Matches("(?m)^Node 3: .*   recovers from a divergence in group 1$", text);
        Assert.Contains("1 open incident: node 3 recovers from a divergence (group 1)", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_halted_node_is_reported_with_the_class_of_the_cause()
    {
        var halt = new Incident
        {
            Id = "20260101T000000-node3-group1",
            At = DateTimeOffset.UnixEpoch,
            Group = 1,
            Kind = IncidentKind.Halt,
            Nodes = [3],
            Class = "disk-corruption",
        };
        ClusterStatus status = Statuses
            .Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Dead(3))
            .WithVerifiers(Statuses.Verifier(0), Statuses.Verifier(1) with { OpenIncidents = [halt] });
        string text = StatusText.Render(ClusterView.Of(status));

        Assert.Contains("Node 3: ❌ Unreachable   127.0.0.1:5003   halted: disk-corruption in group 1\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "Verification: 1 open incident: node 3 halted: disk-corruption (group 1) ('lattice admin incidents'); all compared 3s ago\n",
            text,
            StringComparison.Ordinal
        );
        using var json = JsonDocument.Parse(
            JsonSerializer.Serialize(StatusReport.Of(ClusterView.Of(status)), CliJson.Indented.StatusReport)
        );
        JsonElement verification = json.RootElement.GetProperty("verification");
        Assert.Equal(
            ("halt", "open"),
            (
                verification.GetProperty("openIncidents")[0].GetProperty("kind").GetString(),
                verification.GetProperty("openIncidents")[0].GetProperty("state").GetString()
            )
        );
        Assert.Equal(5000UL, verification.GetProperty("groups")[1].GetProperty("agreedIndex").GetUInt64());
    }

    [Fact]
    public void An_incident_is_shown_with_finding_cause_and_outcome()
    {
        var incident = new Incident
        {
            Id = "20260101T000000-node3-group1",
            At = DateTimeOffset.UnixEpoch,
            Group = 1,
            Kind = IncidentKind.Halt,
            Nodes = [3],
            Message = "A record changed.",
            Class = "disk-corruption",
            RootCause = "A bit flipped.",
            Confidence = 0.9,
            Report = "/data/divergence-report.json",
            Outcome = "The node came back.",
            ResolvedAt = DateTimeOffset.UnixEpoch.AddHours(1),
        };

        Assert.Equal(
            """
            1970-01-01 00:00:00Z  resolved  group 1  node 3 halted: disk-corruption
                A record changed.
                Cause, 90 % sure: A bit flipped.
                Report 20260101T000000-node3-group1: /data/divergence-report.json on node 3
                Resolved 1970-01-01 01:00:00Z: The node came back.

            """,
            IncidentReport.Text(incident)
        );
    }

    [Fact]
    public void A_query_for_one_node_shows_only_its_line()
    {
        string[] lines = StatusText.Render(ClusterView.Of(Statuses.Healthy()), onlyNode: 2).TrimEnd().Split('\n');

        Assert.Equal(4, lines.Length);
        Assert.StartsWith("Node 2:", lines[2], StringComparison.Ordinal);
    }

    [Fact]
    public void Details_are_plain_text_without_line_breaks()
    {
        var writer = new StringWriter();
        var shell = new Shell
        {
            Out = writer,
            Error = writer,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths("/"),
        };

        StatusDetails.Write(TableConsole.Create(shell), ClusterView.Of(Statuses.Healthy()), onlyNode: null);

        string text = writer.ToString();
        Assert.DoesNotContain('\e', text);
        Assert.Matches(@"(?m)^system +2 +Leader +3 +5000 +5000 +0 +1 MiB +Agrees +5000", text);
        Assert.Matches(@"(?m)^1 +2 +alive +120 µs +3", text);
        Assert.Matches(@"(?m)^3 +12 MiB +40 GiB +none +0\.1\.0 +0 +synced on a majority", text);
    }

    [Fact]
    public void Details_fit_a_terminal_of_80_columns()
    {
        var writer = new StringWriter();
        var shell = new Shell
        {
            Out = writer,
            Error = writer,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
            IsTerminal = false,
            Paths = new LatticePaths("/"),
        };
        ClusterStatus status = Statuses.Healthy();
        ClusterStatus busy = status with
        {
            Nodes =
            [
                .. status.Nodes.Select(n =>
                    n with
                    {
                        Version = "0.1.0+0123456789abcdef0123456789abcdef01234567",
                        NewestLevel = 2,
                        DataBytes = 1234L << 20,
                        ReserveBytes = 256 << 20,
                        Groups =
                        [
                            .. n.Groups.Select(g =>
                                g with
                                {
                                    Term = 1234,
                                    Commit = 123_456_789,
                                    Applied = 123_456_789,
                                    AgreedIndex = 123_456_789,
                                    LogBytes = 123L << 20,
                                }
                            ),
                        ],
                        Verifiers = [.. n.Verifiers.Select(v => v with { Index = 123_456_789, AgreedIndex = 123_456_789 })],
                    }
                ),
            ],
        };

        StatusDetails.Write(TableConsole.Create(shell), ClusterView.Of(busy), onlyNode: null);

        Assert.All(writer.ToString().Split('\n'), line => Assert.InRange(line.TrimEnd().Length, 0, 80));
    }

    [Fact]
    public void The_JSON_output_contains_the_verification_result()
    {
        var view = ClusterView.Of(
            Statuses
                .Healthy()
                .With(1, g => g with { Verification = "NoMajority", Serves = false, AgreedIndex = 4000 })
                .With(3, g => g with { Verification = "Unproven", Serves = false })
        );
        using var document = JsonDocument.Parse(JsonSerializer.Serialize(StatusReport.Of(view), CliJson.Indented.StatusReport));
        JsonElement root = document.RootElement;

        Assert.Equal("Unavailable", root.GetProperty("health").GetString());
        Assert.Equal(
            (false, 1),
            (
                root.GetProperty("majority").GetProperty("present").GetBoolean(),
                root.GetProperty("majority").GetProperty("groupsUndecided")[0].GetInt32()
            )
        );
        JsonElement leader = root.GetProperty("nodes")[0];
        Assert.Equal((true, 1), (leader.GetProperty("verified").GetBoolean(), leader.GetProperty("differingGroups")[0].GetInt32()));
        Assert.Equal(
            ("NoMajority", 4000UL, false),
            (
                leader.GetProperty("groups")[1].GetProperty("verification").GetString(),
                leader.GetProperty("groups")[1].GetProperty("agreedIndex").GetUInt64(),
                leader.GetProperty("groups")[1].GetProperty("serves").GetBoolean()
            )
        );
        Assert.Equal(1, root.GetProperty("nodes")[2].GetProperty("unprovenGroups")[0].GetInt32());
    }

    [Fact]
    public void The_JSON_output_has_the_same_content()
    {
        string json = JsonSerializer.Serialize(StatusReport.Of(ClusterView.Of(Statuses.Healthy())), CliJson.Indented.StatusReport);
        using var document = JsonDocument.Parse(json);

        Assert.Equal("Healthy", document.RootElement.GetProperty("health").GetString());
        Assert.Equal(1, document.RootElement.GetProperty("leader").GetInt32());
        Assert.Equal(3, document.RootElement.GetProperty("majority").GetProperty("reachable").GetInt32());
        Assert.Equal(5000UL, document.RootElement.GetProperty("nodes")[0].GetProperty("groups")[1].GetProperty("applied").GetUInt64());
    }
}

using System.Buffers.Binary;
using System.Text.Json;
using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Operations;

/// <summary>
/// Begins 'transfer-leadership' while the system group has no majority. Orleans' membership is a record of that group, so it cannot change
/// then: the admin grain may stay on a lost node, and restarted nodes do not know each other. This class forces the elections over the
/// nodes' own connections. The grain continues the operation afterwards.
/// </summary>
internal sealed class MajorityRecovery(
    ReplicaHost host,
    NodeInfo self,
    PeerRoutes routes,
    MemberDirectory members,
    PeerDirectory peers,
    ClusterObserver observer,
    INodeCredentials credentials,
    WithdrawalExchange withdrawals,
    TimeProvider time
)
{
    /// <summary>Returns the plan of a forced election; null if the admin grain has to plan the operation.</summary>
    public async Task<OperationPlan?> PlanAsync(OperationRequest request)
    {
        var poll = new RetryTimer(time, TransferLeadershipOperation.ElectionTimeout);
        while (
            Handles(request)
            && host.LeaderOf(SystemCatalog.Group) == 0
            && await ObserveAsync().ConfigureAwait(false) is { System.Leader: 0 } snapshot
        )
        {
            if (!await poll.NextAsync().ConfigureAwait(false))
            {
                return RefuseEmptyMinority(snapshot) ?? TransferLeadershipOperation.PlanFor(request, snapshot);
            }
        }

        return null;
    }

    /// <summary>Adds what the cluster's configuration means for a forced election.</summary>
    public async Task<OperationPlan> AddWarningsAsync(OperationRequest request, OperationPlan plan)
    {
        if (request.Kind != OperationKind.TransferLeadership || plan.Confirmation.Length == 0)
        {
            return plan;
        }

        string tokens = await NameValidTokensAsync().ConfigureAwait(false);
        return plan with { Warning = string.Join('\n', FindWarnings(tokens).Prepend(plan.Warning)) };
    }

    /// <summary>Forces the elections of a confirmed request, if that is necessary. The operation reports whether they succeeded.</summary>
    public async Task PrepareAsync(OperationRequest request)
    {
        if (request is { Kind: OperationKind.TransferLeadership, IsConfirmed: true })
        {
            await withdrawals.BeforeForcedElectionAsync().ConfigureAwait(false);
        }

        // A repeated request may arrive after the election. It has to wait for the membership, too.
        long began = time.GetTimestamp();
        while (request.IsConfirmed && Handles(request) && time.GetElapsedTime(began) < TransferLeadershipOperation.CatchUpTimeout)
        {
            if (await ObserveAsync().ConfigureAwait(false) is not { } snapshot || !snapshot.Nodes.ContainsKey(request.Node))
            {
                return;
            }

            if (snapshot.System.Leader == 0)
            {
                if (time.GetElapsedTime(began) >= TransferLeadershipOperation.ForcedTimeout)
                {
                    return;
                }

                await Task.WhenAll(snapshot.Groups.Where(g => g.Leader == 0).Select(ForceAsync)).ConfigureAwait(false);
            }
            else if (await TryUpdateMembershipAsync(snapshot).ConfigureAwait(false))
            {
                return;
            }

            await Task.Delay(TransferLeadershipOperation.RetryInterval, time).ConfigureAwait(false);
        }
    }

    /// <summary>Answers the requests of a node that plans or forces an election.</summary>
    internal Outcome Answer(PeerRequest request, ReadOnlySpan<byte> body)
    {
        if (request == PeerRequest.Describe)
        {
            IEnumerable<GroupMembership> replicas = host.Status().Replicas.Select(replica => GroupObservation.Describe(replica, default));
            return new Outcome(OutcomeKind.Done, JsonSerializer.SerializeToUtf8Bytes(replicas), 0);
        }

        if (request == PeerRequest.ValidTokens)
        {
            IEnumerable<TokenRecord> valid = (credentials.Tokens ?? []).Where(token => token.RefusalAt(time.GetUtcNow()) is null);
            return new Outcome(OutcomeKind.Done, JsonSerializer.SerializeToUtf8Bytes(valid.Select(token => token.Name)), 0);
        }

        host.Administration.ForceRecovery(BinaryPrimitives.ReadUInt32LittleEndian(body));
        return new Outcome(OutcomeKind.Done, default, 0);
    }

    private OperationPlan? RefuseEmptyMinority(ClusterSnapshot snapshot)
    {
        int expected = members.Expected().Count;
        string refusal =
            $"The nodes that respond have no data, and {snapshot.Nodes.Count} of {expected} peers are too few to begin a cluster. "
            + "Start the others, or restore a backup. Nothing was done.";
        return snapshot.System.Members.Voters.Count == 0 && 2 * snapshot.Nodes.Count <= expected ? new() { Refusal = refusal } : null;
    }

    /// <summary>This node may have lost its data, so all nodes that answer count.</summary>
    private async Task<string> NameValidTokensAsync()
    {
        IEnumerable<int> nodes = members.Expected().Append(self.Node).Distinct();
        Outcome[] answers = await Task.WhenAll(nodes.Select(node => AskAsync(node, PeerRequest.ValidTokens, default)))
            .ConfigureAwait(false);
        return TokenNames.Of(
            answers
                .Where(answer => answer.Kind == OutcomeKind.Done)
                .SelectMany(answer => JsonSerializer.Deserialize<string[]>(answer.Result.Span)!)
        );
    }

    private IEnumerable<string> FindWarnings(string tokens)
    {
        if (tokens.Length > 0)
        {
            yield return $"These tokens are valid here: {tokens}. If only the missing nodes know that one was revoked or rotated, it is "
                + $"valid again until one of them returns. Repeat such a change after the election. {TokenNames.AlsoOfEtcd}";
        }

        yield return "If only the missing nodes know that a grain was erased, it comes back. Erase it again.";

        if (self.Archive is not null)
        {
            yield return "The archive may have writes that these nodes lack. 'lattice archive list' shows how far it reaches, and "
                + "'lattice restore N --at latest' on all nodes continues from there instead.";
        }
    }

    private Task<Outcome> AskAsync(int node, PeerRequest request, ReadOnlyMemory<byte> body) =>
        node == self.Node ? Task.FromResult(Answer(request, body.Span)) : routes.AskAsync(node, request, body);

    private bool Handles(OperationRequest request) =>
        request.Kind == OperationKind.TransferLeadership && peers.Database is not { IsInUse: true };

    /// <summary>Asks all nodes for their replicas; null if one runs a version without this request.</summary>
    private async Task<ClusterSnapshot?> ObserveAsync()
    {
        int[] nodes = [.. members.Expected()];
        Outcome[] answers = await Task.WhenAll(nodes.Select(node => AskAsync(node, PeerRequest.Describe, default))).ConfigureAwait(false);
        IEnumerable<NodeMembership> responding =
            from answer in nodes.Zip(answers)
            where answer.Second.Kind == OutcomeKind.Done
            select new NodeMembership
            {
                Node = answer.First,
                Groups = JsonSerializer.Deserialize<GroupMembership[]>(answer.Second.Result.Span)!,
            };
        return answers.Any(answer => answer.Kind == OutcomeKind.Malformed) ? null : new ClusterSnapshot(responding, host.Catalog);
    }

    /// <summary>Forces an election on the most up-to-date member of a group.</summary>
    public async Task ForceAsync(GroupObservation group)
    {
        int node = group.ForcedCandidate;
        byte[] id = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(id, group.Group);
        await AskAsync(node, PeerRequest.ForceElection, id).ConfigureAwait(false);
    }

    /// <summary>Declares the silos of the lost nodes dead, for which the remaining ones may have too few votes.</summary>
    /// <returns>Whether all responding nodes also answer Orleans' calls.</returns>
    private async Task<bool> TryUpdateMembershipAsync(ClusterSnapshot snapshot)
    {
        foreach ((int node, PeerProcess silo) in peers.Known)
        {
            if (!snapshot.Nodes.ContainsKey(node) && !snapshot.System.Members.Voters.Contains(node))
            {
                await peers.DeclareDeadAsync(silo).ConfigureAwait(false);
            }
        }

        return snapshot.Nodes.Keys.All((await observer.GetSnapshotAsync().ConfigureAwait(false)).Nodes.ContainsKey);
    }
}

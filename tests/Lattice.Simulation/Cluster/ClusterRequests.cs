using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Cluster;

/// <summary>Carries the requests of clients and nodes to the replicas, and their replies back.</summary>
internal sealed class ClusterRequests(SimulatedCluster cluster)
{
    // Until a node takes an unanswered write to another node for lost.
    private const long NodeCallTimeout = 500 * VirtualClock.Millisecond;

    /// <summary>Sends a node's write to the leader that the node knows. Requests and answers may be lost.</summary>
    public void WriteToLeader(NodeProcess from, uint group, ReadOnlyMemory<byte> batch, bool mayDuplicate, Action<Outcome> completed)
    {
        int leader = from.Core.Find(group)?.Status.Leader ?? 0;
        if (leader == 0 && !from.Core.Catalog.NodesOf(group).IsEmpty)
        {
            // The product asks the group's nodes for the leader.
            cluster.LeaderOf(group, out leader);
        }

        bool isAnswered = false;
        if (leader == 0)
        {
            Answer(Outcome.Failed(OutcomeKind.NotLeader));
            return;
        }

        cluster.Clock.After(NodeCallTimeout, () => Answer(Outcome.Failed(OutcomeKind.Unknown)));
        cluster.Network.Send(from.Machine.Id, leader, batch.Length, mayDuplicate, () =>
        {
            NodeProcess? process = cluster[leader].Process;
            process?.Enter(() =>
            {
                Replica? replica = process.Core.Find(group);
                replica?.Write(cluster.Break.RewriteWrite(replica, batch), outcome =>
                    cluster.Network.Send(leader, from.Machine.Id, outcome.Result.Length, mayDuplicate, () => Answer(outcome))
                );
            });
        });

        void Answer(Outcome outcome)
        {
            if (!isAnswered)
            {
                isAnswered = true;
                from.Enter(() => completed(outcome));
            }
        }
    }

    public void Call(int node, CallKind kind, uint group, ReadOnlyMemory<byte> payload, Action<Reply> reply)
    {
        Machine machine = cluster[node];
        cluster.Network.Send(0, node, payload.Length, mayDuplicate: false, () =>
        {
            if (machine.Process is not { Alive: true } process)
            {
                // The connection is refused.
                Answer(node, new Reply(ReplyStatus.Unavailable), reply);
                return;
            }

            process.Enter(() => Serve(process, kind, group, payload, outcome => Answer(node, outcome, reply)));
        });
    }

    /// <summary>Asks a node for the catalog that it has applied. The reply may be lost.</summary>
    public void AskForCatalog(int node, Action<SystemCatalog> reply) => cluster.Network.Send(0, node, 0, mayDuplicate: false, () =>
        {
            NodeProcess? process = cluster[node].Process;
            process?.Enter(() =>
            {
                SystemCatalog catalog = process.Core.Catalog;
                cluster.Network.Send(node, 0, 0, mayDuplicate: false, () => reply(catalog));
            });
        });

    private void Serve(NodeProcess process, CallKind kind, uint group, ReadOnlyMemory<byte> payload, Action<Reply> reply)
    {
        if (kind == CallKind.ForwardedWrite && process.Core.Find(group)?.Status.Leader != process.Machine.Id)
        {
            WriteToLeader(process, group, payload, mayDuplicate: false, outcome => reply(Translate(outcome)));
            return;
        }

        if (process.Core.Find(group) is not { } replica)
        {
            reply(new Reply(ReplyStatus.Unavailable));
            return;
        }

        if (kind is CallKind.Write or CallKind.ForwardedWrite)
        {
            replica.Write(cluster.Break.RewriteWrite(replica, payload), outcome => reply(Translate(outcome)));
        }
        else
        {
            bool linearizable = kind == CallKind.LinearizableQuery && !cluster.Break.AnswersLocally(replica);
            replica.Query(payload, linearizable, outcome => reply(Translate(cluster.Break.RewriteAnswer(replica, payload, outcome))));
        }
    }

    private void Answer(int node, Reply answer, Action<Reply> reply) =>
        cluster.Network.Send(node, 0, answer.Payload.Length + 32, mayDuplicate: false, () => reply(answer));

    private static Reply Translate(Outcome outcome) =>
        outcome.Kind switch
        {
            OutcomeKind.Done => new Reply(ReplyStatus.Ok, outcome.Result, outcome.Leader),
            OutcomeKind.NotLeader => new Reply(ReplyStatus.NotLeader, default, outcome.Leader),
            OutcomeKind.Overloaded => new Reply(ReplyStatus.Overloaded, default, outcome.Leader),
            OutcomeKind.Unknown => new Reply(ReplyStatus.Unknown, default, outcome.Leader),
            OutcomeKind.DiskFull => new Reply(ReplyStatus.DiskFull, default, outcome.Leader),
            OutcomeKind.NoSuchGroup or OutcomeKind.ShuttingDown or OutcomeKind.Diverged => new Reply(ReplyStatus.Unavailable),
            _ => throw new SimulationFailure($"A well-formed request was answered with {outcome.Kind}."),
        };
}

using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;

namespace Lattice.Node.Peers;

/// <summary>How far the stop of an application with a node has come.</summary>
internal enum StopStage
{
    /// <summary>It does not stop, or its silo has ended.</summary>
    None,

    /// <summary>Its grains are not deactivated yet, or the archive lacks their last writes.</summary>
    Writing,

    /// <summary>Its silo still has to end.</summary>
    Leaving,
}

/// <summary>
/// Tells nodes in applications which of them still need a majority while they stop. The nodes ask each other directly. Orleans'
/// membership shows a stop only after the application's other services have ended, and only if the table can be written just then.
/// </summary>
internal sealed class JointStop(ReplicaHost host, MemberDirectory members, PeerRoutes routes)
{
    private volatile StopStage _stage;

    public StopStage Stage
    {
        get => _stage;
        set => _stage = value;
    }

    /// <summary>Answers <see cref="PeerRequest.NeedsMajority"/> and <see cref="PeerRequest.WritesStates"/>.</summary>
    public Outcome Answer(PeerRequest question)
    {
        bool holds = question == PeerRequest.WritesStates ? Stage == StopStage.Writing : Stage != StopStage.None;
        return new Outcome(OutcomeKind.Done, new[] { Convert.ToByte(holds) }, 0);
    }

    /// <summary>Returns the answers of the other nodes. One that is silent, or does not know the question, is left out.</summary>
    public async Task<Dictionary<int, bool>> AskAllAsync(PeerRequest question)
    {
        int[] others = [.. members.Others()];
        Outcome[] answers = await Task.WhenAll(others.Select(node => routes.AskAsync(node, question, default))).ConfigureAwait(false);
        return others
            .Zip(answers)
            .Where(pair => pair.Second.Kind == OutcomeKind.Done)
            .ToDictionary(pair => pair.First, pair => pair.Second.Result.Span is [1]);
    }

    /// <summary>
    /// Passes each data group that this node leads to one of <paramref name="nodes"/>. Writes reach the leader of a data group through
    /// its silo, and this node's silo has ended. The system group stays, because its writes use the peer channel.
    /// This node can become a leader again after its own handover, because stopping nodes transfer their leaderships to each other.
    /// </summary>
    public void HandOverTo(int[] nodes)
    {
        foreach (ReplicaStatus replica in host.Status().Replicas.Where(replica => replica.Role == RaftRole.Leader))
        {
            int heir = nodes.FirstOrDefault(replica.Configuration.Voters.Contains);
            if (heir != 0 && replica.Group != SystemCatalog.Group)
            {
                host.Administration.TransferLeadership(replica.Group, heir);
            }
        }
    }
}

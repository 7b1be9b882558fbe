using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Hosting;

/// <summary>Takes a node out of its groups before it stops: transfers leaderships, then answers waiting requests.</summary>
internal sealed class HostShutdown(NodeCore core, ReplicaHostOptions options, TimeProvider time, Task fatal)
{
    /// <summary>Transfers the leaderships of this node, within <see cref="ReplicaHostOptions.HandOverTimeout"/>.</summary>
    public async Task TransferLeadershipsAsync(CancellationToken cancellation)
    {
        long start = time.GetTimestamp();
        LeadershipHandover[] handovers = [.. core.Replicas.Select(r => new LeadershipHandover(r))];
        do
        {
            foreach (LeadershipHandover handover in handovers)
            {
                handover.Advance();
            }

            await Task.Delay(options.Node.Replica.TickInterval / 5, time, CancellationToken.None).ConfigureAwait(false);
        } while (
            !handovers.All(handover => handover.IsFinished)
            && time.GetElapsedTime(start) < options.HandOverTimeout
            && !cancellation.IsCancellationRequested
            && !fatal.IsCompleted
        );
    }

    /// <summary>Has all replicas answer their waiting requests and reject later ones.</summary>
    public async Task ShutDownReplicasAsync()
    {
        var done = new List<Task>();
        foreach (Replica replica in core.Replicas)
        {
            var source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            done.Add(source.Task);
            replica.Do(
                r =>
                {
                    r.Shutdown();
                    source.SetResult();
                },
                ifRetired: source.SetResult
            );
        }

        await Task.WhenAny(Task.WhenAll(done), fatal).ConfigureAwait(false);
    }
}

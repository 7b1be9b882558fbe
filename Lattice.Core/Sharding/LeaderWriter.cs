using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Sharding;

/// <summary>Writes to the leaders of groups through the host's connections, which exist only after the replicas.</summary>
internal sealed class LeaderWriter : IGroupWriter
{
    /// <summary>Sends a batch. Until it is set, all writes fail.</summary>
    public Func<uint, ReadOnlyMemory<byte>, Task<Outcome>>? Send { get; set; }

    /// <inheritdoc/>
    public void Write(uint group, ReadOnlyMemory<byte> batch, Action<Outcome> completed)
    {
        Task<Outcome> sent = Send?.Invoke(group, batch) ?? Task.FromResult(Outcome.Failed(OutcomeKind.NotLeader));
        _ = sent.ContinueWith(
            done => completed(done.IsCompletedSuccessfully ? done.Result : Outcome.Failed(OutcomeKind.Unknown)),
            TaskScheduler.Default
        );
    }
}

using Lattice.Core.Replication;
using Lattice.Core.Threading;

namespace Lattice.Core.Hosting;

/// <summary>
/// The outcome of a request to a replica. Its caller continues on the thread pool, unless the request has come straight from the
/// <see cref="SocketPoller"/>. Then the replica's thread sends a small reply itself, after its turn.
/// </summary>
internal sealed class PendingAnswer()
    : TaskCompletionSource<Outcome>(SocketPoller.IsServing ? TaskCreationOptions.None : TaskCreationOptions.RunContinuationsAsynchronously),
        IThreadPoolWorkItem
{
    private const int LargestOfReplicas = 32 << 10;

    private Outcome _outcome;

    /// <summary>Collects the answers of the present turn; null unless this is a thread of the replicas.</summary>
    [field: ThreadStatic]
    public static Queue<PendingAnswer>? OfThread { get; set; }

    public void Complete(Outcome outcome)
    {
        _outcome = outcome;
        if (Task.CreationOptions.HasFlag(TaskCreationOptions.RunContinuationsAsynchronously))
        {
            Execute();
        }
        else if (OfThread is { } afterTurn && outcome.Result.Length <= LargestOfReplicas)
        {
            afterTurn.Enqueue(this);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    public void Execute() => SetResult(_outcome);
}

using System.Runtime.CompilerServices;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Gateways;

/// <summary>Time, randomness and threads of a client. The simulator replaces them, to run the client deterministically.</summary>
internal class ClientRuntime
{
    public static ClientRuntime Default { get; } = new();

    /// <summary>Source of timers.</summary>
    public virtual TimeProvider Time => TimeProvider.System;

    /// <summary>Monotonic milliseconds. Coarser and cheaper than the timestamps of <see cref="Time"/>.</summary>
    public virtual long NowMs => Environment.TickCount64;

    public virtual double NextJitter() => Random.Shared.NextDouble();

    /// <summary>A random number above 0.</summary>
    public virtual ulong NextId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public virtual Guid NewGuid() => Guid.NewGuid();

    public virtual Guid NewSession(ulong applied) => WriteBatch.NewSession(applied);

    /// <summary>Creates a source that is cancelled after the timeout, or by the caller.</summary>
    public virtual CancellationTokenSource Deadline(TimeSpan timeout, CancellationToken cancellation)
    {
        var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        return deadline;
    }

    /// <summary>Marks a token that cancels a delay. .NET continues after a cancelled delay on the thread pool.</summary>
    public virtual CancellationToken ForDelay(CancellationToken cancellation) => cancellation;

    /// <summary>Marks a task that several callers await. .NET continues all but the first on the thread pool.</summary>
    public virtual Task Shared(Task task) => task;

    /// <summary>Runs work after the work that was queued before.</summary>
    public virtual void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>Starts <see cref="BackgroundWork"/> that handles its own exceptions, outside the caller's locks and scheduler.</summary>
    public void Start(Func<Task> work) => Queue(new Work(work));

    /// <summary>Like <see cref="Task.Yield"/>.</summary>
    public YieldAwaiter Yield() => new(this);

    protected virtual void Continue(Action continuation) => Task.Yield().GetAwaiter().OnCompleted(continuation);

    private sealed class Work(Func<Task> work) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            using BackgroundWork.Scope background = BackgroundWork.Enter();
            _ = work();
        }
    }

    internal readonly struct YieldAwaiter(ClientRuntime runtime) : INotifyCompletion
    {
        public bool IsCompleted => false;

        public YieldAwaiter GetAwaiter() => this;

        public void OnCompleted(Action continuation) => runtime.Continue(continuation);

        public void GetResult() { }
    }
}

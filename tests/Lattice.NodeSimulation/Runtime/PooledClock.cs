using System.Runtime.ExceptionServices;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>
/// Executes the events on the only thread of the thread pool, and after each one everything that it has queued there. So any asynchronous
/// code is repeatable if it takes its time from this clock and does not block. The caller and the pool never run at the same time.
/// </summary>
internal sealed class PooledClock : VirtualClock
{
    private static readonly Driver Shared = new();

    protected override bool IsOwnThread => base.IsOwnThread || Thread.CurrentThread.IsThreadPoolThread;

    /// <summary>Must be called before any task is started.</summary>
    public static PooledClock Create()
    {
        Shared.Run(static () => false);
        return new PooledClock();
    }

    protected override void Repeat(Func<bool> step)
    {
        Shared.Run(step);
        if (Timer.ActiveCount > 0)
        {
            throw new SimulationFailure("Code has started a timer of the system, so the run is not repeatable.");
        }
    }

    /// <summary>Occupies the pool's thread, and gives it up only while other work is queued.</summary>
    private sealed class Driver : IThreadPoolWorkItem
    {
        private readonly object _turn = new();
        private Func<bool>? _step;
        private ExecutionContext? _context;
        private ExceptionDispatchInfo? _failure;

        public Driver()
        {
            ThreadPool.GetMaxThreads(out int threads, out _);
            ArgumentOutOfRangeException.ThrowIfNotEqual(threads, 1);
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        public void Run(Func<bool> step)
        {
            lock (_turn)
            {
                (_step, _context, _failure) = (step, ExecutionContext.Capture(), null);
                Monitor.Pulse(_turn);
                while (_step is not null)
                {
                    Monitor.Wait(_turn);
                }
            }

            _failure?.Throw();
        }

        public void Execute()
        {
            lock (_turn)
            {
                do
                {
                    while (_step is null)
                    {
                        Monitor.Wait(_turn);
                    }

                    TakeSteps(_step);
                } while (_step is null);
            }

            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        private void TakeSteps(Func<bool> step)
        {
            if (_context is not null)
            {
                ExecutionContext.Restore(_context);
            }

            try
            {
                do
                {
                    if (ThreadPool.PendingWorkItemCount > 0)
                    {
                        return;
                    }
                } while (step());
            }
            catch (Exception e)
            {
                _failure = ExceptionDispatchInfo.Capture(e);
            }

            _step = null;
            Monitor.Pulse(_turn);
        }
    }
}
